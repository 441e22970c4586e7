# Publishes both packages for a tag such as v0.1.0, with provenance, and the image.
# tools/README.md has the steps of a release.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  binaries:
    uses: ./.github/workflows/binaries.yml
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
      - uses: actions/setup-python@v7
        with:
          python-version: "3.15"
      - name: The tag is the version of package.json
        run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./package.json").version')"
      - name: CHANGELOG.md gives this version a date
        run: grep -Ex "## ${GITHUB_REF_NAME#v} \([0-9-]{10}\)" CHANGELOG.md
      - uses: mamba-org/setup-micromamba@v3
      - run: bash .ci/run
      - run: npm run check:package
  # Only this job may publish packages. It runs no package that the lock file lacks.
  publish:
    needs: [binaries, check, image]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: read
      id-token: write
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci --ignore-scripts && npm run build
      - name: Provenance needs the repository in package.json
        run: npm pkg set repository.type=git "repository.url=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
      - run: npm pack --ignore-scripts && npm run pack:checker
      - name: Publish as a trusted publisher, or with the token
        env:
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
        run: |
          registry=$(npm config get registry)
          if [ -n "$NPM_TOKEN" ]; then echo "${registry#*:}:_authToken=\${NPM_TOKEN}" >> ~/.npmrc; fi
          npm publish --provenance --access public ./minos-checker-*.tgz
          npm publish --provenance --access public ./minos-suite-*.tgz
  image:
    needs: check
    strategy:
      matrix:
        include:
          - { arch: amd64, runner: ubuntu-24.04 }
          - { arch: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci --ignore-scripts && npm run build
      - run: docker build -f docker/minos/Dockerfile -t minos -t "minos:${GITHUB_REF_NAME#v}" .
      - name: The image can test a compose file
        env: { MINOS_IN_IMAGE: always, MINOS_IMAGE: minos }
        working-directory: examples/compose/payments
        run: node ../../../dist/cli/main.js run --compose compose.yaml --client "python3 client.py" --nemesis outside-service
      - name: The packed Minos builds its own image, and tests a compose file in it
        env: { MINOS_IN_IMAGE: always }
        run: |
          mkdir "$RUNNER_TEMP/project"
          cd "$RUNNER_TEMP/project"
          npm init --yes
          npm install --ignore-scripts "./$(npm pack --silent --ignore-scripts "$GITHUB_WORKSPACE")"
          cp -r node_modules/minos-suite/examples/compose/payments .
          cd payments
          npx --no-install minos run --compose compose.yaml --client "python3 client.py" --nemesis outside-service
      - run: docker save --output minos-${{ matrix.arch }}.tar minos && gzip minos-${{ matrix.arch }}.tar
      - uses: actions/upload-artifact@v7
        with:
          name: image-${{ matrix.arch }}
          path: minos-${{ matrix.arch }}.tar.gz
  attach:
    needs: [publish, image]
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          pattern: image-*
          merge-multiple: true
      - env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --notes "See CHANGELOG.md." minos-*.tar.gz
