#!/bin/sh
# Runs the Kubernetes of ../cluster.ts. Run it as root, in the folder that ../configuration.ts has filled:
#   cluster.sh PORT MACHINE...
# When its input closes, even because its owner was killed, the cluster ends and the folder is removed.
set -eu
port=$1
shift
folder=$PWD
group=${folder##*/}
hierarchies=$(awk '$3 ~ /^cgroup2?$/ { print $2 }' /proc/mounts)

remove() {
  for hierarchy in $hierarchies; do find "$hierarchy/$group" -depth -type d -delete || :; done
  rm -rf "$folder"
}
[ -e control-plane.kubeconfig ] || { echo "cluster.sh: $folder is not the folder of a cluster" >&2; exit 1; }
trap remove EXIT

for hierarchy in $hierarchies; do
  for machine in "" "$@"; do
    made=$hierarchy/$group/$machine
    mkdir -p "$made"
    # In version 1, a new group has no processors and no memory. In version 2, it passes on no controller.
    [ ! -e "$hierarchy/cpuset.cpus" ] || cp "$hierarchy/cpuset.cpus" "$hierarchy/cpuset.mems" "$made"
    [ ! -e "$made/cgroup.controllers" ] || sed 's/[a-z_]\+/+&/g' "$made/cgroup.controllers" >"$made/cgroup.subtree_control"
  done
  # By default, all pods together would get the CPU share of one process.
  [ ! -e "$hierarchy/$group/cpu.shares" ] || echo 8192 >"$hierarchy/$group/cpu.shares"
done

# With these namespaces, the host's own containerd, networks and packet filters notice nothing.
# The host's unmounts must propagate, or a copy of a mount would keep another test's disk busy after its power cut.
unshare --net --uts --ipc --mount --propagation slave --pid --fork --kill-child --mount-proc \
  sh "${0%/*}/control-plane.sh" "$port" "$@" 3</proc/self/ns/net >logs/control-plane 2>&1 ||
  { cat logs/control-plane >&2; exit 1; }
