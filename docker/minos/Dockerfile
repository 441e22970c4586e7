# Minos with its store, the mutants and the built-in proxy. In a clone, after `npm ci`:
#   docker build -f docker/minos/Dockerfile -t minos .
# `npm run image` builds the same without a registry, from this machine's Node.js.
ARG BASE=node:26-bookworm-slim
FROM ${BASE}

# tini passes signals on, and reaps the orphans of killed nodes.
RUN command -v tini || { apt-get update && apt-get install -y --no-install-recommends tini \
    && rm -rf /var/lib/apt/lists; }

COPY . /opt/minos
# With the link in /node_modules, a module in any folder can import "minos-suite/…".
RUN cd /opt/minos \
    && { test -d node_modules || npm ci --omit=dev --ignore-scripts --cache /tmp/npm; } \
    && rm -rf /tmp/npm \
    && mkdir -p /usr/local/bin /node_modules \
    && mkdir -m 777 /work /store \
    && ln -s /opt/minos/dist/cli/main.js /usr/local/bin/minos \
    && ln -s /opt/minos /node_modules/minos-suite

# Any other user works too, and has no home of its own.
ENV HOME=/tmp
USER 65532:65532
WORKDIR /work
ENTRYPOINT ["tini", "--", "minos"]
CMD ["--help"]
