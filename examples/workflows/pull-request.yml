# Each pull request: the regressions, and three runs under faults of the system in your minos.yaml.
name: minos
on: pull_request
permissions:
  contents: read
jobs:
  minos:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm install --no-save --ignore-scripts ./minos-suite-0.1.0.tgz
      - uses: ./node_modules/minos-suite
        with:
          run: --time-limit 30s
          seeds: 1..3
      - if: always()
        uses: actions/upload-artifact@v7
        with:
          name: minos-results
          # The nodes' own files cannot be masked, so they are left out.
          path: |
            results
            !results/**/nodes/*/*
            results/**/nodes/*/log.txt
            results/**/nodes/*/log-times.jsonl
            results/**/nodes/*/status.jsonl
            results/**/nodes/*/decisions.jsonl
            !results/**/nodes/*/data
            !results/**/frozen/*/data
            !results/**/latest
