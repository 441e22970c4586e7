#!/usr/bin/env bash
# ZooKeeper 3.9.6, three servers. Needs strace.
#
# Question: a follower that is far behind gets a snapshot, and syncs it, because its log now has a gap. Is that file safe then?
# Guess: yes. ZOOKEEPER-2872 added that sync, and a snapshot is never written twice.
# What happens: if its next transaction makes a periodic snapshot due, that one has the same zxid, and so the same name. The
# follower truncates the synced file, and writes it again without a sync. If a power cut then leaves it empty, the follower
# starts from an older snapshot, replays its log across the gap, and serves without the znodes in between.
# The script makes a snapshot due by `snapSizeLimitInKb`, and empties the unsynced file itself.
# Seen: "calls on the snapshot: fsync rename O_TRUNC", and "children at the servers: 0 600 600"
source "$(dirname "$0")/common.sh"

maven org.apache.zookeeper:zookeeper:3.9.6 org.slf4j:slf4j-simple:2.0.13 org.xerial.snappy:snappy-java:1.1.10.7 io.dropwizard.metrics:metrics-core:4.2.25
rm -f "$work"/jars/logback-*.jar
cd "$work"
java=(java -Xmx200m -XX:TieredStopAtLevel=1 -cp "$work/jars/*")

for i in 1 2 3; do
  ports[i]=$(free_port)
  members[i]="server.$i=127.0.0.1:$(free_port):$(free_port)"
done
for i in 1 2 3; do
  mkdir "data-$i"
  echo "$i" >"data-$i/myid"
  # A negative snapshotSizeFactor makes a leader send a snapshot to whoever lacks more than its last 500 transactions.
  printf '%s\n' "dataDir=$work/data-$i" "clientPort=${ports[i]}" clientPortAddress=127.0.0.1 admin.enableServer=false \
    tickTime=2000 initLimit=30 syncLimit=30 snapshotSizeFactor=-1 "${members[@]}" >"$i.cfg"
done

# start_server NAME NUMBER [WRAPPER…]
start_server() {
  start "$1" "${@:3}" "${java[@]}" org.apache.zookeeper.server.quorum.QuorumPeerMain "$2.cfg"
}

await_line() {
  within 90 grep -q "$2" "$1.log" || changed "$1 has not logged: $2"
}

kill_server() {
  kill -KILL "$1"
  within 20 bash -c "! kill -0 $1"
}

cat >Client.java <<'JAVA'
import java.nio.file.*;
import org.apache.zookeeper.*;

public class Client {
  public static void main(String[] args) throws Exception {
    ZooKeeper client = new ZooKeeper("127.0.0.1:" + args[1], 40000, event -> {});
    if (args[0].equals("count")) {
      System.out.println(client.getChildren("/", false).stream().filter(name -> name.startsWith("missed-")).count());
      System.exit(0);
    }

    for (int index = 0; index < 600; index++) create(client, "/missed-" + index, 1);
    System.out.println("filled");
    while (!Files.exists(Path.of("go-on"))) Thread.sleep(50);
    create(client, "/large", 100_000);
    System.out.println("written");
    System.exit(0);
  }

  static void create(ZooKeeper client, String path, int size) throws Exception {
    client.create(path, new byte[size], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT);
  }
}
JAVA

start_server leader 3
start_server other 2
other=$pid
await_line leader 'leading - broadcast'
start_server first-life 1
await_line first-life 'following - broadcast'
kill_server "$pid"

start writer "${java[@]}" Client.java write "${ports[3]}"
await_line writer filled

echo snapSizeLimitInKb=64 >>1.cfg
start_server second-life 1 strace --seccomp-bpf -f -y -o calls.txt -e trace=openat,fsync,fdatasync,rename
await_line second-life 'following - broadcast'
grep -q 'Getting a snapshot' second-life.log || changed 'the follower got no snapshot'
follower=$(pgrep -P "$pid" java)
pids+=("$follower")
snapshot=$(grep -oP 'Snapshotting: .*/\Ksnapshot\.\w+' second-life.log | head -n 1)

# Without the third server, the next transaction is not committed before this follower has logged it.
kill -STOP "$other"
touch go-on
await_line writer written
kill -CONT "$other"
sleep 1
kill_server "$follower"

calls=$(grep -F "$snapshot" calls.txt | grep -v 'openat.*\.tmp' | grep -oP 'f(data)?sync|rename|O_TRUNC' | xargs)
echo "calls on the snapshot: $calls"
[ "$calls" = 'fsync rename O_TRUNC' ] || changed 'the synced snapshot is not overwritten without a sync'

: >"data-1/version-2/$snapshot"
start_server third-life 1
await_line third-life 'following - broadcast'

counts=$(for i in 1 2 3; do timeout 60 "${java[@]}" Client.java count "${ports[i]}" 2>>count.log; done | xargs)
echo "children at the servers: $counts"
[ "$counts" = '0 600 600' ] || changed 'the follower has its znodes'
