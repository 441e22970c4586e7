# Each night: a campaign in containers, sharded over four machines, with one summary.
name: minos nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  campaign:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    strategy:
      # A violation in one shard must not cancel the others.
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 20
          cache: npm
      - uses: actions/setup-go@v5
        with:
          go-version: "1.24"
          cache: false
      - run: npm ci
      - run: go install github.com/Shopify/toxiproxy/v2/cmd/server@v2.12.0 && sudo mv "$(go env GOPATH)/bin/server" /usr/local/bin/toxiproxy-server
      - run: npx minos campaign node_modules/minos-suite/examples/nightly.yaml --on docker --shard "$SHARD/4" --budget 90m
        env:
          SHARD: ${{ matrix.shard }}
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: minos-store-${{ matrix.shard }}
          path: store
  summary:
    needs: campaign
    if: always()
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 20
          cache: npm
      - run: npm ci
      - uses: actions/download-artifact@v4
        with:
          path: parts
      # `minos merge` fails if a shard is missing.
      - shell: bash
        run: |
          mapfile -d '' -t parts < <(find parts -name 'summary-*-of-4.json' -not -path '*/latest/*' -print0)
          npx minos merge "${parts[@]}" --out merged
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: minos-summary
          path: merged
