#!/bin/sh
# The first process in the namespaces of the control plane. It also starts the machines, and has the switch between them.
#   control-plane.sh PORT MACHINE...
# File descriptor 3 is the host's network namespace. ../configuration.ts explains the addresses.
set -eu
port=$1
shift
scripts=${0%/*}
export KUBECONFIG="$PWD/control-plane.kubeconfig" KUBECACHEDIR=/run/kubectl
# Go's programs start with less CPU time if they collect their garbage less often.
export GOGC=300

start() { "$@" >"logs/$1" 2>&1 & }

hostname control-plane
for place in /run /var/lib volumes; do mount -t tmpfs tmpfs "$place"; done
ip link set lo up
ip link add switch address 02:00:00:00:00:01 up type bridge
ip address add 10.200.0.100/24 dev switch
ip address add 10.200.0.53/24 dev switch
# As a router, the control plane answers at once that an unknown address cannot be reached.
echo 1 >/proc/sys/net/ipv4/ip_forward

# This is the only way into the cluster: each connection to the host's port is handed to a relay in this network.
echo 'exec nsenter --target 1 --net socat -b 65536 STDIO TCP:127.0.0.1:6443,nodelay' >/run/relay
nsenter --net=/proc/1/fd/3 \
  socat "TCP-LISTEN:$port,bind=127.0.0.1,reuseaddr,fork,nodelay,backlog=512" 'EXEC:sh /run/relay,nofork' 2>logs/relay &

start etcd --data-dir /var/lib/etcd --unsafe-no-fsync
# No kube-proxy runs here. With --enable-aggregator-routing, the API server itself picks a pod of a webhook's Service.
start kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address 10.200.0.100 \
  --service-cluster-ip-range 10.96.0.0/16 --kubelet-preferred-address-types InternalIP --enable-aggregator-routing \
  --tls-cert-file cert.pem --tls-private-key-file key.pem --token-auth-file tokens.csv --authorization-mode RBAC \
  --service-account-issuer minos --service-account-key-file key.pem --service-account-signing-key-file key.pem \
  --allow-privileged

for machine in "$@"; do
  number=${machine##*-}
  ip netns add "$machine"
  ip link add "$machine" master switch up type veth peer eth0 netns "$machine"
  ip route add "10.244.$number.0/24" via "10.200.0.$number"
  nsenter --net="/run/netns/$machine" unshare --uts --ipc --mount --propagation slave --pid --fork --mount-proc \
    sh "$scripts/machine.sh" "$machine" "$@" >"logs/$machine" 2>&1 3<&- &
done
sh "$scripts/outside.sh" >logs/outside 2>&1 3<&- &

(
  until kubectl get --raw /readyz >/dev/null 2>&1; do sleep 0.5; done
  kubectl create --validate=false --filename objects.json
  touch api-is-ready

  start kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 \
    --service-account-private-key-file key.pem --root-ca-file cert.pem --flex-volume-plugin-dir /run/volume-plugins
  start kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0
  start coredns -conf Corefile
  sh "$scripts/volumes.sh" >logs/volumes 2>&1
) &

# When the first process of a namespace ends, the kernel kills all others, and so the machines too.
read -r _ || :
