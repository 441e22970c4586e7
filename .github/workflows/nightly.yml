name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
jobs:
  nightly:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      - uses: actions/setup-go@v5
        with:
          go-version: "1.24"
      - uses: mamba-org/setup-micromamba@v2
      - run: bash docker/prepare.sh --browser --systems --kubernetes
      - run: npm ci
      - run: npm run nightly
        env:
          MINOS_REQUIRE_DOCKER: "1"
