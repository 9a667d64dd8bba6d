# Tests a tag such as v0.2.0, builds the program `shardscope`, and publishes it with the page as one file.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write

jobs:
  tests:
    uses: ./.github/workflows/tests.yml

  package:
    needs: tests
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/set-up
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
      - run: rustup toolchain install 1.95 --profile minimal && rustup default 1.95
      - run: |
          tar xf shardscope-*.tar.gz
          cargo install --locked --profile published --root out --path "$(ls -d shardscope-*/)crates/shardscope"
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
