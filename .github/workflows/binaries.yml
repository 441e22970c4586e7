# Proves that the committed programs in C come from their sources. The night and each release call this workflow.
name: binaries
on: workflow_call
permissions:
  contents: read
jobs:
  compare:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: mamba-org/setup-micromamba@v3
      - run: micromamba create --yes --prefix "$RUNNER_TEMP/gcc" --override-channels --channel conda-forge --file docker/c-compilers.txt
      - run: echo "$RUNNER_TEMP/gcc/bin" >>"$GITHUB_PATH"
      # A binary that no script builds then stays missing, and fails the comparison too.
      - run: git ls-files '*-x64' '*-arm64' | xargs rm
      - run: sh build.sh
        working-directory: cluster/real/interceptor/program
      - run: sh tools/build-programs.sh
      - run: git diff --exit-code --stat
