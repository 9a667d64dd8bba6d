# Runs `.ci/run` for every change and before every release, and all tests every night.
name: tests

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  usual:
    if: github.event_name == 'push' || github.event_name == 'pull_request'
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/set-up
      - run: SHARDSCOPE_TOOLS=.tools .ci/run

  all:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    # Together, these parts are `--all`, which can take longer than one job may.
    strategy:
      fail-fast: false
      matrix:
        part: [native, wasm, page]
    runs-on: ubuntu-latest
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v4
        with:
          # Some suites build the programs of earlier commits.
          fetch-depth: 0
      - uses: ./.github/actions/set-up
      - run: cargo xtask test ${{ matrix.part }}

  # Users have the newest Rust. Its new warnings are no failure.
  stable:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/set-up
        with:
          rust: stable
      - run: cargo xtask test
      - run: cargo xtask test --suite 'server and tools'

  other-systems:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    strategy:
      fail-fast: false
      matrix:
        system: [macos-latest, windows-latest]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: ./.github/actions/set-up
      - run: cargo xtask test
      - run: cargo xtask test --suite 'server and tools'
