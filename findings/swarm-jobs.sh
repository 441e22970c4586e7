#!/usr/bin/env bash
# Docker Swarm 20.10.24 (Debian 12), two engines in two network namespaces, services with --mode replicated-job.
#
# Question: a job has four tasks. What is {{.Task.Slot}} in each? How often does a failing task run with --restart-max-attempts 2?
# What becomes of the tasks on a node that dies?
# Guess: as in a replicated service. The slots are 1 to 4, a failing task runs three times, and the other node takes the tasks over
# as soon as the dead node is "Down".
# What happens: the slots are 1, 2, 3 and the id of a node. A job of one failing task obeys the limit; with two, both run
# again and again. The dead node's tasks stay "Running" and the job does not end, while a replicated service beside it has long moved.
# `docker service update --force` frees it.
# Seen: "slots: 1 2 3 NODE-ID", "one failing task ran 3 times, two ran 30 times or more",
# "60 s after Down: service 6/4, job 2/4 (2/4 completed)" (6: the two dead tasks still count)
source "$(dirname "$0")/common.sh"

cd "$work"
apt-get download -qq 'docker.io=20.10.24+dfsg1-*' 'containerd=1.6.20~ds1-*' 'runc=1.1.5+ds1-*' busybox-static 2>download.log
for package in *.deb; do dpkg-deb -x "$package" root; done
export PATH=$work/root/usr/bin:$work/root/usr/sbin:$PATH
mkdir out image
cp "$(find root -name busybox -type f -perm -100)" image/busybox

group=$(basename "$work")
remove_groups() { find /sys/fs/cgroup/"$group" /sys/fs/cgroup/*/"$group" -depth -type d -delete 2>/dev/null || true; }
trap 'status=$?; kill -KILL "${pids[@]}" 2>/dev/null || true; sleep 2; remove_groups; (exit "$status") && finish || finish' EXIT

on() { docker --host "unix://$work/$1.sock" "${@:2}"; }
for n in 1 2; do
  start "engine$n" unshare --net --uts --mount --pid --kill-child --mount-proc sh -c "hostname e$n; mount -t tmpfs tmpfs /run
    ip link set lo up; dockerd --data-root /run/data --host unix://$work/$n.sock --cgroup-parent /$group --bridge none --iptables=false"
  within 60 on "$n" info
  tar -C image -c . | on "$n" import - box >/dev/null
done
ip link add swarm netns "${pids[0]}" type veth peer name swarm netns "${pids[1]}"
for n in 1 2; do nsenter --target "${pids[n - 1]}" --net sh -c "ip address add 192.0.2.$n/24 dev swarm; ip link set swarm up"; done
on 1 swarm init --advertise-addr 192.0.2.1 >/dev/null
on 2 swarm join --token "$(on 1 swarm join-token --quiet worker)" 192.0.2.1:2377 >/dev/null

# create NAME SCRIPT OPTION…
create() {
  on 1 service create --detach --no-resolve-image --name "$1" --mount "type=bind,source=$work/out,target=/out" --restart-delay 1s \
    --env 'SLOT={{.Task.Slot}}' --env 'NODE={{.Node.ID}}' "${@:3}" box /busybox sh -c "$2" >/dev/null
}
state() { on 1 service ls --filter "name=$1" --format '{{.Replicas}}'; }
is() { [[ $(state "$1") == $2 ]]; }
has_lines() { [ "$(wc -l <"out/$1")" -ge "$2" ]; }
is_down() { on 1 node ls | grep -q Down; }

create slots '[ "$SLOT" = "$NODE" ] && SLOT=NODE-ID; echo "$SLOT" >>/out/slots' --mode replicated-job --replicas 4
within 60 has_lines slots 4
slots=$(sort out/slots | xargs)
echo "slots: $slots"
[ "$slots" = "1 2 3 NODE-ID" ] || changed "the slots are others"

limited=(--mode replicated-job --restart-condition on-failure --restart-max-attempts 2)
create one 'echo >>/out/one; exit 1' "${limited[@]}" --replicas 1
create two 'echo >>/out/two; exit 1' "${limited[@]}" --replicas 2
within 90 has_lines two 30 || changed "two failing tasks ran only $(wc -l <out/two) times"
echo "one failing task ran $(wc -l <out/one) times, two ran 30 times or more"
[ "$(wc -l <out/one)" = 3 ] || changed "a job of one task does not obey the limit"
on 1 service rm slots one two >/dev/null

create job 'until [ -e /out/end ]; do /busybox sleep 1; done' --mode replicated-job --replicas 4
create service '/busybox sleep 600' --replicas 4
within 60 is job '4/4 *'
within 60 is service 4/4
kill -KILL "${pids[1]}"
sleep 1
touch out/end
within 90 is_down
sleep 60
echo "60 s after Down: service $(state service), job $(state job)"
[ "$(on 1 service ps service --filter desired-state=running --format '{{.Node}}' | xargs)" = "e1 e1 e1 e1" ] ||
  changed "the replicated service has not moved"
if is job '*4/4 completed*'; then changed "the job has ended by itself"; fi
on 1 service update --detach --force job >/dev/null
within 60 is job '*4/4 completed*' || changed "--force does not free the job"
