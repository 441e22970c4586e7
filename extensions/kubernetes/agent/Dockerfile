# The image of the agent that Minos runs on the machines of a Kubernetes (docs/kubernetes.md). It holds only tools.
# Each run sends the agent's code, so one image serves every version of Minos.
#   docker build -t minos.local/agent:1 extensions/kubernetes/agent
FROM node:26-bookworm-slim

# The base has the other tools already: a shell, Perl and nsenter.
RUN apt-get update && apt-get install -y --no-install-recommends iptables && rm -rf /var/lib/apt/lists
