name: macos
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  local-cluster:
    runs-on: macos-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci
      - run: MINOS_NIGHTLY=1 npx vitest run --project local cluster/real/os cluster/local/cluster.local.test.ts
      - run: npx vitest run --project local system/store/runtime/store.local.test.ts -t "a data directory"
      - run: npm run campaign
      - run: npx --no-install minos maelstrom -w echo --program examples/maelstrom/node.js --nemesis pause,kill
