#!/usr/bin/env bash
# etcd 3.7.4, three members with the default time-outs. Needs Go. It is a race, so it may take up to seven minutes.
#
# Question: the leader is paused for longer than a lease lasts. The others elect a new one, at which the client keeps renewing its
# leases. Do they survive the return of the old leader?
# Guess: yes. Since the fix of issue 15247, a leader that was stalled confirms its leadership before it revokes a lease.
# What happens: it skips that check if its own timer has just ticked, which the timer may do first thing after the pause. It then
# steps down, and passes its revocations on to the new leader, which carries them out.
# Seen: "pause 2: 10 leases of 3 s were gone 1.5 s after their renewal" and "the old leader skipped its check: True"
source "$(dirname "$0")/common.sh"

cd "$work"
go mod init finding >build.log 2>&1
go get go.etcd.io/etcd/server/v3@v3.7.4 >>build.log 2>&1
CGO_ENABLED=0 go build -mod=mod -o etcd go.etcd.io/etcd/server/v3 >>build.log 2>&1

for i in 0 1 2; do
  clients[i]="http://127.0.0.1:$(free_port)"
  peers[i]="http://127.0.0.1:$(free_port)"
done
for i in 0 1 2; do
  start "member-$i" ./etcd --name "$i" --data-dir "data-$i" --log-level debug \
    --listen-client-urls "${clients[i]}" --advertise-client-urls "${clients[i]}" \
    --listen-peer-urls "${peers[i]}" --initial-advertise-peer-urls "${peers[i]}" \
    --initial-cluster "0=${peers[0]},1=${peers[1]},2=${peers[2]}"
done
for i in 0 1 2; do within 60 grep -q 'serving client traffic' "member-$i.log"; done

cat >pauses.py <<'PYTHON'
import json, os, signal, sys, time, urllib.request

urls = sys.argv[1:4]
pids = [int(pid) for pid in sys.argv[4:]]
opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
ttl_s = 3


def ask(member, path, **body):
    return json.load(opener.open(f"{urls[member]}/v3/{path}", json.dumps(body).encode(), 20))


def leader_among(members):
    while True:
        for member in members:
            status = ask(member, "maintenance/status")
            if status.get("leader") == status["header"]["member_id"]:
                return member
        time.sleep(0.1)


def renewed(member, leases):
    return [lease for lease in leases if "TTL" in ask(member, "lease/keepalive", ID=lease)["result"]]


def skipped_checks(member):
    return open(f"member-{member}.log").read().count("skip checking leadership")


for pause in range(1, 81):
    old = leader_among(range(3))
    leases = [ask(old, "lease/grant", TTL=ttl_s)["ID"] for _ in range(10)]
    os.kill(pids[old], signal.SIGSTOP)
    time.sleep(ttl_s + 0.2)

    new = leader_among({0, 1, 2} - {old})
    renewed_at_s = time.monotonic()
    held = renewed(new, leases)
    skipped_before = skipped_checks(old)
    os.kill(pids[old], signal.SIGCONT)
    time.sleep(1)

    lost = len(held) - len(renewed(new, held))
    age_s = time.monotonic() - renewed_at_s
    if lost > 0 and age_s < ttl_s:
        print(f"pause {pause}: {lost} leases of {ttl_s} s were gone {age_s:.1f} s after their renewal")
        print("the old leader skipped its check:", skipped_checks(old) > skipped_before)
        break
PYTHON
timeout 600 python3 pauses.py "${clients[@]}" "${pids[@]}" | tee seen.txt
grep -q 'were gone' seen.txt || changed 'no renewed lease has ended early'
