# Each pull request, in under five minutes: regressions, a minute of simulation, one local run.
name: minos
on: pull_request
permissions:
  contents: read
jobs:
  minos:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 20
          cache: npm
      - run: npm ci
      - uses: ./node_modules/minos-suite
        with:
          budget: 2m
          hunt: --search-time 60s
          run: --on local --time-limit 20s --seed 1
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: minos-store
          path: store
