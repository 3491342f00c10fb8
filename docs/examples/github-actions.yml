# Example workflow for GitHub Actions. Copy it to .github/workflows/test.yml.
# It runs the quick test suite and the property tests for each change, and a sharded simulator sweep every night.
name: test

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
  property-tests:
    if: github.event_name != 'schedule'
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # some tests build earlier releases
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - run: ./scripts/test --quick
      - run: ./scripts/properties --for 10m

  nightly-sweep:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 120
    strategy:
      fail-fast: false # report the failures of every shard
      matrix:
        shard: [0, 1, 2, 3, 4, 5, 6, 7]
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - run: CGO_ENABLED=0 go build -o odradek .
      # Each shard continues from the coverage of its last passing night, and starts at a random seed.
      - uses: actions/cache@v6
        with:
          path: coverage.json
          key: coverage-${{ matrix.shard }}-${{ github.run_id }}
          restore-keys: coverage-${{ matrix.shard }}-
      # Exit codes: 1 no verdict, 20 crash, 21 liveness failure, 22 violated guarantee.
      - name: Sweep
        shell: bash # enables pipefail, so that tee does not hide the exit code
        run: ./odradek sim --profile all --for 1h --fail-on guarantee --coverage-file coverage.json 2>&1 | tee sweep.txt
      # sweep.txt contains the command that replays each failing seed. Replay it with this binary, after chmod +x.
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: sweep-${{ matrix.shard }}
          path: |
            sweep.txt
            odradek
