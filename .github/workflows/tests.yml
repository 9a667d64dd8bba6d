# Runs `.ci/run` for every change, and all tests every night.
name: tests

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  tests:
    runs-on: ubuntu-latest
    timeout-minutes: 240
    env:
      CARGO_INCREMENTAL: "0"
      CARGO_PROFILE_DEV_CODEGEN_UNITS: "1"
    steps:
      - uses: actions/checkout@v4
        with:
          # The upgrade tests build the server of an earlier commit.
          fetch-depth: 0
      - run: rustup toolchain install stable --profile default --target wasm32-unknown-unknown
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      - uses: actions/cache@v4
        with:
          path: |
            .tools/bin
            .tools/*.stamp
          key: tools-${{ hashFiles('xtask/src/setup/cargo_tools.rs', 'Cargo.lock') }}
      - if: github.event_name == 'push' || github.event_name == 'pull_request'
        run: .ci/run
      - if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
        run: cargo xtask test --all
