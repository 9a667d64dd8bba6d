# Builds the program `shardscope` for a tag such as v0.2.0, and publishes it with the page as one file.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write

jobs:
  package:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - run: rustup toolchain install stable --profile minimal --target wasm32-unknown-unknown
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      - run: cargo xtask package --out release
      - run: cargo xtask dist --out dist && cp dist/shardscope.html release/
      - uses: actions/upload-artifact@v4
        with:
          name: package
          path: release

  program:
    needs: package
    strategy:
      matrix:
        include:
          - { os: ubuntu-latest, target: x86_64-unknown-linux-gnu }
          - { os: macos-latest, target: aarch64-apple-darwin }
          - { os: windows-latest, target: x86_64-pc-windows-msvc }
    runs-on: ${{ matrix.os }}
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/download-artifact@v4
        with:
          name: package
      - run: rustup toolchain install stable --profile minimal
      - run: |
          tar xf shardscope-*.tar.gz
          cargo install --locked --root out --path "$(ls -d shardscope-*/)crates/shardscope"
          tar czf "shardscope-${{ matrix.target }}.tar.gz" -C out/bin .
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.target }}
          path: shardscope-${{ matrix.target }}.tar.gz

  publish:
    needs: program
    runs-on: ubuntu-latest
    steps:
      - uses: actions/download-artifact@v4
        with:
          path: release
          merge-multiple: true
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --generate-notes release/*
        env:
          GH_TOKEN: ${{ github.token }}
