#!/bin/sh
# Runs a Docker engine as Docker Desktop does: with its own network, mounts and processes, and with none of the user's
# files but one folder. The engine and its containers end when the input of this script closes.
#
#   distant-engine.sh FOLDER PROJECT GROUP
#
# FOLDER gets the engine's data, engine.log, and socket/docker.sock, which the group with the id GROUP may use.
set -eu
folder=$1 project=$2 group=$3
root=$folder/root
# The containers stay in the control group of the caller, as far as the processor is concerned.
cgroup=$(sed -n 's/^[0-9]*:cpu\(,cpuacct\)\{0,1\}://p' /proc/self/cgroup)
cgroup=${cgroup%/}/$(basename "$folder")

if [ $$ != 1 ]; then
  mkdir -p "$root" "$folder/data" "$folder/socket"
  unshare --net --mount --pid --fork sh "$0" "$@" 2>"$folder/engine.log" || true
  find /sys/fs/cgroup"$cgroup" /sys/fs/cgroup/*"$cgroup" -depth -type d -delete 2>/dev/null || true
  rm -rf "$folder/data" "$folder/socket"
  exit
fi

share() {
  mkdir -p "$root$2"
  mount --rbind "$1" "$root$2"
}

mount -t tmpfs -o mode=755 tmpfs "$root"
mkdir -p "$root/proc" "$root/run" "$root/tmp" "$root/old"
# The engine needs an operating system, for which it borrows that of this machine.
for path in /usr /bin /sbin /lib /lib64 /etc /sys /dev; do
  if [ -e "$path" ]; then share "$path" "$path"; fi
done
share "$folder/data" /var/lib/docker
share "$folder/socket" "$folder/socket"
share "$project" "$project"
ln -s /run "$root/var/run"
mount -t proc proc "$root/proc"

pivot_root "$root" "$root/old"
cd /
umount --lazy /old
mount --make-rshared /
ip link set lo up

echo '{}' >/run/daemon.json
dockerd --config-file /run/daemon.json --cgroup-parent "$cgroup" --group "$group" \
  --host "unix://$folder/socket/docker.sock" --host unix:///var/run/docker.sock &
read -r _
