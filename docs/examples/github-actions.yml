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
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # some tests build earlier releases
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
      - run: ./scripts/test --quick
      - run: go test ./core/group ./core/txn ./clientlib/proto -run 'Random|Model' -rapid.checks=500

  nightly-sweep:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 120
    strategy:
      fail-fast: false # report the failures of every shard
      matrix:
        shard: [0, 1, 2, 3, 4, 5, 6, 7]
    env:
      SHARD: ${{ matrix.shard }}
      SHARDS: 8
      SEEDS_PER_SHARD: 1000
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
      - run: CGO_ENABLED=0 go build -o odradek .
      # Each run and each shard gets its own range of seeds. A re-run of a failed job repeats the same range.
      # Exit codes: 20 crash, 21 liveness failure, 22 violated guarantee.
      - name: Sweep
        shell: bash # enables pipefail, so that tee does not hide the exit code
        run: |
          first=$(((GITHUB_RUN_NUMBER * SHARDS + SHARD) * SEEDS_PER_SHARD))
          ./odradek sim --profile all --seeds "$first-$((first + SEEDS_PER_SHARD - 1))" --jobs "$(nproc)" 2>&1 | tee sweep.txt
      # sweep.txt contains the command that replays each failing seed. Replay it with this binary.
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: sweep-${{ matrix.shard }}
          path: |
            sweep.txt
            odradek
