# Each pull request: the regressions, and three runs of your system under faults.
name: minos
on: pull_request
permissions:
  contents: read
jobs:
  minos:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 26
          cache: npm
      - run: npm ci
      - uses: ./node_modules/minos-suite
        with:
          compose: docker-compose.yml
          client: python3 client.py
          run: --time-limit 30s
          seeds: 1..3
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: minos-store
          # The nodes' own files cannot be masked, so they are left out.
          path: |
            store
            !store/**/nodes/*/*
            store/**/nodes/*/log.txt
            store/**/nodes/*/log-times.jsonl
            store/**/nodes/*/status.jsonl
            store/**/nodes/*/decisions.jsonl
            !store/**/nodes/*/data
            !store/**/frozen/*/data
            !store/**/latest
