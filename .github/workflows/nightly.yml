name: nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-latest
    outputs:
      jobs: ${{ steps.list.outputs.jobs }}
    steps:
      - uses: actions/checkout@v7
      - id: list
        run: echo "jobs=$(scripts/nightly --list | jq --compact-output --null-input --raw-input '[inputs]')" >>"$GITHUB_OUTPUT"

  job:
    needs: list
    name: ${{ matrix.job }}
    strategy:
      fail-fast: false
      matrix:
        job: ${{ fromJSON(needs.list.outputs.jobs) }}
    permissions:
      contents: write # for refs/nightly
    runs-on: ubuntu-latest
    timeout-minutes: 120
    container:
      image: buildpack-deps:bookworm-scm
      options: --privileged --init # some tests create namespaces
    env:
      JOB: ${{ matrix.job }}
    steps:
      - run: git config --system safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # some jobs build earlier releases
      - uses: mamba-org/setup-micromamba@v3
      - run: scripts/install-toolchain
      - run: scripts/nightly "$JOB"
      - if: ${{ !cancelled() }}
        run: scripts/nightly --push "$JOB"
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.job }}
          path: |
            build/nightly
            build/sweeps
            build/fuzz-findings
