name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
jobs:
  # The base and each extension get a job of their own, so that a failure names its owner (tools/tests/owners.ts).
  owners:
    runs-on: ubuntu-24.04
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v7
      - id: list
        run: |
          names=$(jq -cn '$ARGS.positional' --args base releases system docker/compose extensions/*/)
          echo "names=$names" >>"$GITHUB_OUTPUT"
  nightly:
    needs: owners
    strategy:
      fail-fast: false
      matrix:
        owner: ${{ fromJSON(needs.owners.outputs.names) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26 # the newest long-term release; test/node-versions.test.ts keeps the other files in step
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
      - uses: actions/setup-python@v7
        with:
          python-version: "3.15"
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - uses: mamba-org/setup-micromamba@v3
      - run: bash docker/prepare.sh --browser --systems --kubernetes
      - run: npm ci
      - run: npx --no-install minos systems kafka --install
      - run: npx --no-install minos systems mongodb --install
      - run: npm run nightly -- "$OWNER"
        env:
          OWNER: ${{ matrix.owner }}
          MINOS_REQUIRE_DOCKER: "1"
  binaries:
    uses: ./.github/workflows/binaries.yml
