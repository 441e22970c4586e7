#!/usr/bin/env bash
# ZooKeeper 3.9.6, one server that looks for empty containers every 2 s instead of every minute, no fault.
#
# Question: a client deletes an empty container, and creates a persistent znode with data at its path. Does that znode stay?
# Guess: yes. Only a client can delete a persistent znode.
# What happens: the server deletes it. It first lists the empty containers, and then deletes those paths one by one,
# 6 ms apart, without asking whether each is still a container. The script has 400 containers, to widen that window.
# Seen: "19 of 19 persistent znodes are gone"
source "$(dirname "$0")/common.sh"

maven org.apache.zookeeper:zookeeper:3.9.6 org.slf4j:slf4j-simple:2.0.13 org.xerial.snappy:snappy-java:1.1.10.7 io.dropwizard.metrics:metrics-core:4.2.25
rm -f "$work"/jars/logback-*.jar

port=$(free_port)
printf '%s\n' "dataDir=$work/data" "clientPort=$port" clientPortAddress=127.0.0.1 admin.enableServer=false >"$work/zoo.cfg"
start server java -Xmx200m -XX:TieredStopAtLevel=1 -Dznode.container.checkIntervalMs=2000 -cp "$work/jars/*" \
  org.apache.zookeeper.server.ZooKeeperServerMain "$work/zoo.cfg"
within 60 grep -q 'Using checkIntervalMs' "$work/server.log"

cat >"$work/Replace.java" <<'JAVA'
import java.util.*;
import org.apache.zookeeper.*;

public class Replace {
  static Op create(String path, CreateMode mode) {
    return Op.create(path, "data".getBytes(), ZooDefs.Ids.OPEN_ACL_UNSAFE, mode);
  }

  public static void main(String[] args) throws Exception {
    ZooKeeper client = new ZooKeeper("127.0.0.1:" + args[0], 30000, event -> {});
    List<Op> steps = new ArrayList<>(List.of(create("/p", CreateMode.PERSISTENT)));
    for (int index = 0; index < 400; index++) {
      String path = "/p/" + index;
      steps.addAll(List.of(create(path, CreateMode.CONTAINER), create(path + "/child", CreateMode.PERSISTENT), Op.delete(path + "/child", -1)));
    }
    client.multi(steps);
    while (client.getChildren("/p", false).size() == 400) Thread.sleep(10);

    List<String> replaced = new ArrayList<>();
    for (String name : client.getChildren("/p", false)) {
      String path = "/p/" + name;
      if (Integer.parseInt(name) % 20 != 0) continue;
      try {
        client.multi(List.of(Op.delete(path, -1), create(path, CreateMode.PERSISTENT)));
        replaced.add(name);
      } catch (KeeperException.NoNodeException alreadyRemoved) {
      }
    }

    Thread.sleep(6000);
    int created = replaced.size();
    replaced.removeAll(client.getChildren("/p", false));
    System.out.println(replaced.size() + " of " + created + " persistent znodes are gone");
    client.close();
  }
}
JAVA

result=$(timeout 90 java -XX:TieredStopAtLevel=1 -cp "$work/jars/*" "$work/Replace.java" "$port" 2>"$work/client.log")
echo "$result"
[[ $result != 0\ * ]] || changed 'the persistent znodes stay'
