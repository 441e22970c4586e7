#!/bin/sh
# The first process in the namespaces of one machine, which has its own containerd, kubelet and kube-proxy.
#   machine.sh MACHINE ALL-MACHINES...
set -eu
machine=$1
shift
address=10.200.0.${machine##*-}

start() { "$@" >"logs/$machine-$1" 2>&1 & }

hostname "$machine"
mount --make-rshared /
for place in /run /var/lib /var/log; do mount -t tmpfs tmpfs "$place"; done

# Packets between pods are routed and not masqueraded, so they keep their source address.
ip link set lo up
ip link set eth0 up
ip address add "$address/24" dev eth0
ip route add default via 10.200.0.100
ip route add unreachable 10.244.0.0/16
for peer in "$@"; do
  [ "$peer" = "$machine" ] || ip route add "10.244.${peer##*-}.0/24" via "10.200.0.${peer##*-}"
done
echo 1 >/proc/sys/net/ipv4/ip_forward

# These settings have no namespace, and a kubelet changes them: it would make the host reboot after a kernel error.
# So it gets stand-ins with the values that it wants, and cannot write the others.
for place in /proc/sys/kernel /proc/sys/vm; do mount --bind -o ro "$place" "$place"; done
for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
  kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
  stand_in=$(mktemp -p /run)
  echo "${setting#*=}" >"$stand_in"
  mount --bind "$stand_in" "/proc/sys/${setting%=*}"
done

start containerd --config "$machine/containerd.toml"
until [ -e api-is-ready ] && [ -S "$machine/containerd.sock" ]; do sleep 0.2; done
start kubelet --kubeconfig "$KUBECONFIG" --config "$machine/kubelet.json" --node-ip "$address" --housekeeping-interval 1m
# The size of the table of connections has no namespace either, and 0 leaves it alone.
start kube-proxy --kubeconfig "$KUBECONFIG" --bind-address "$address" --cluster-cidr 10.244.0.0/16 \
  --conntrack-max-per-core 0 --oom-score-adj 0
wait
