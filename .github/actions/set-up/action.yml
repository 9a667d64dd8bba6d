name: Set up
description: Installs Rust and Node.js, and restores the downloads and builds of an earlier run.

inputs:
  rust:
    description: >-
      The version of Rust. The default is `rust-version` of Cargo.toml. It is fixed because warnings are errors, and each
      release of clippy has new ones.
    default: "1.95"

runs:
  using: composite
  steps:
    - shell: bash
      env:
        RUST: ${{ inputs.rust }}
      run: |
        rustup toolchain install "$RUST" --profile minimal --component clippy,rustfmt --target wasm32-unknown-unknown
        rustup default "$RUST"
    - uses: actions/setup-node@v4
      with:
        node-version: 20
        cache: npm
    - uses: Swatinem/rust-cache@v2
    - uses: actions/cache@v4
      with:
        path: |
          .tools/bin
          .tools/*.stamp
        key: tools-${{ github.job }}-${{ hashFiles('xtask/src/setup/cargo_tools.rs', 'Cargo.lock') }}
