name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 2 * * 0"
  workflow_dispatch:
  # release.yml calls this workflow for a tag.
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  check:
    runs-on: ubuntu-24.04
    container: swift:6.3-bookworm
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
      - run: scripts/install-packages.sh make
      - run: make check

  test:
    name: ${{ matrix.tier }}
    needs: check
    strategy:
      fail-fast: false
      matrix:
        include:
          - { tier: test, command: .ci/run }
          - { tier: test-more, command: make test-more }
          - { tier: test-cost, command: make test-cost }
    runs-on: ubuntu-24.04
    container:
      image: swift:6.3-bookworm
      # Some suites create network namespaces, and a skipped suite fails the run when CI is set.
      options: --privileged --init
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: scripts/install-packages.sh make
      - run: ${{ matrix.command }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.tier }}-logs
          include-hidden-files: true
          path: |
            .build/*.log
            .build/stages

  test-long:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    # All stages together would exceed a job's time limit. Those in one job share a build.
    strategy:
      fail-fast: false
      matrix:
        stages:
          - tests properties store conformance lab engines elsewhere small
          - clean
          - drills
          - bare memory crash chaos soak
          - sim scale fuzz asan-optimised
          - asan-unit asan-view asan-server
    runs-on: ubuntu-24.04
    container:
      image: swift:6.3-bookworm
      # Docker's storage driver cannot use the container's own overlay file system, so /tmp is a volume.
      options: --privileged --init --volume /tmp
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v7
        with:
          # The chaos test builds an earlier release.
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: scripts/install-packages.sh make
      - run: make test-long RUN_MINUTES=350 STAGES='${{ matrix.stages }}'
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: long-results-${{ strategy.job-index }}
          include-hidden-files: true
          path: |
            .build/long/results.md
            .build/stages
