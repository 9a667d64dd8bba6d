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
          # Debian 10 and RHEL 8 have this glibc.
          - { os: ubuntu-latest, target: x86_64-unknown-linux-gnu, glibc: "2.28" }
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
      - run: tar xf shardscope-*.tar.gz && mv shardscope-*/ sources
      - name: Build
        if: ${{ !matrix.glibc }}
        run: cargo install --locked --profile published --root out --path sources/crates/shardscope
      # The system's linker would ask for the runner's own glibc. Zig links against any version.
      - name: Build for an older glibc
        if: matrix.glibc
        run: |
          python3 -m venv zig && source zig/bin/activate
          pip install cargo-zigbuild==0.24.1 ziglang==0.15.2
          cargo-zigbuild install --locked --profile published --root out --path sources/crates/shardscope \
            --target ${{ matrix.target }}.${{ matrix.glibc }}
      - name: Check which glibc the program needs
        if: matrix.glibc
        run: |
          needed=$(objdump --private-headers out/bin/shardscope | grep --only-matching 'GLIBC_[0-9][0-9.]*' | sort --version-sort | tail -n 1)
          echo "The program needs $needed."
          printf '%s\n' "$needed" GLIBC_${{ matrix.glibc }} | sort --version-sort --check
      - run: |
          out/bin/shardscope --version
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
