name: gate

on:
  push:
    branches: ["**"]
  pull_request:

permissions:
  contents: read

jobs:
  gate:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      image: buildpack-deps:bookworm-scm
      options: --privileged --init # some tests create namespaces
    steps:
      - run: git config --system safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the linters compare with the first release
      - uses: mamba-org/setup-micromamba@v3
      - run: scripts/install-toolchain
      - run: .ci/run
