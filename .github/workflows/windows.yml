# This workflow has not run yet. docs/maelstrom.md says what has run under Wine.
name: windows
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  programs:
    runs-on: windows-latest
    timeout-minutes: 15
    defaults:
      run:
        shell: cmd
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci
      - run: npx --no-install minos maelstrom -w echo --program examples\maelstrom\node.js
      - run: echo @node "%%~dp0examples\maelstrom\node.js"> "my node.cmd"
      - run: npx --no-install minos maelstrom -w echo --program "my node.cmd" --nemesis kill,partition
      # These need results\latest to lead to the second run.
      - run: npx --no-install minos logs | findstr /c:"kill"
      - run: npx --no-install minos trace --node n0 --to 1s
      - run: npx --no-install minos report
