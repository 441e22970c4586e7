# Minos with its store, the mutants, the built-in proxy, and all that a compose test needs (docs/compose.md#run-wherever-docker-runs).
# In a clone after `npm ci`, or in the folder of the installed package:
#   docker build -f docker/minos/Dockerfile -t minos .
# `npm run image` builds the same without a registry, from this machine's programs.
ARG BASE=node:26-bookworm-slim
ARG DOCKER=docker:28-cli
FROM ${DOCKER} AS client
FROM ${BASE}

# tini passes signals on, and reaps the orphans of killed nodes. Python is for the client that `minos init` writes.
RUN command -v tini || { apt-get update && apt-get install -y --no-install-recommends \
    tini ca-certificates e2fsprogs git iproute2 iptables mount perl-base python3 python-is-python3 \
    && rm -rf /var/lib/apt/lists; }
COPY --from=client /usr/local/bin/docker /usr/local/bin/
COPY --from=client /usr/local/libexec/docker/cli-plugins /usr/local/libexec/docker/cli-plugins

COPY . /opt/minos
# The workers of a job may test on Kubernetes, so the image has that one optional peer.
ARG PEER=@kubernetes/client-node
# An installed package has no lock file. With the link in /node_modules, a module in any folder can import "minos-suite/…".
RUN cd /opt/minos \
    && if ! test -d node_modules; then chmod -R a+rX . && cp package.json /tmp/ \
    && npm pkg set "dependencies.$PEER=$(node -p "require('./package.json').devDependencies['$PEER']")" \
    && npm pkg delete devDependencies peerDependencies peerDependenciesMeta \
    && npm install --no-save --ignore-scripts --cache /tmp/npm && mv /tmp/package.json .; fi \
    && rm -rf /tmp/npm \
    && mkdir -p /node_modules \
    && mkdir -m 777 /work /results \
    && chmod a+x dist/cli/main.js dist/docker/beside/entry.js \
    && ln -s /opt/minos/dist/cli/main.js /usr/local/bin/minos \
    && ln -s /opt/minos/dist/docker/beside/entry.js /usr/local/bin/minos-beside \
    && ln -s /opt/minos /node_modules/minos-suite

# Any other user works too, and has no home of its own.
ENV HOME=/tmp
USER 65532:65532
WORKDIR /work
ENTRYPOINT ["tini", "--", "minos"]
CMD ["--help"]
