#!/usr/bin/env bash
# Builds minos.local/agent:1 from this machine's programs, for a machine that reaches no registry. Anywhere else, build
# extensions/kubernetes/agent/Dockerfile. It needs Docker, and Debian or Ubuntu. A second run builds only if an input changed.
set -euo pipefail
# shellcheck source=examples/compose/stand-ins/functions.sh
. "$(dirname "${BASH_SOURCE[0]}")/../../compose/stand-ins/functions.sh"
prefix=minos.local/
PATH=$PATH:/usr/sbin

set_inputs "${BASH_SOURCE[0]}"
if are_up_to_date agent:1; then exit; fi
require docker apt-get node perl nsenter iptables-nft

unpack busybox-static
begin agent 1000
add_programs "$(node -p process.execPath)" "$(command -v perl)" "$(command -v nsenter)" "$(command -v iptables-nft)"
for name in iptables-nft-restore ip6tables-nft-restore; do ln -s iptables-nft "$root/usr/local/bin/$name"; done
# iptables loads these plugins only when a rule needs them.
cp --parents /usr/lib/*/xtables/lib{xt_{NFQUEUE,hashlimit,standard,tcp,udp},ipt_{REJECT,icmp},ip6t_{REJECT,icmp6}}.so "$root"
finish agent:1 'CMD ["node"]'
