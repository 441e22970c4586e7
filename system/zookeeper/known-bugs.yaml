# The symptoms of published bugs (docs/hunt.md#known-bugs). The last version of a range is the last that we checked.

# 3.9.4 added this check of the log. Any other cause of a gap would give the same line.
- title: "ZOOKEEPER-4882: a server does not start, because its log has a gap"
  link: https://github.com/apache/zookeeper/pull/2268
  system: zookeeper
  versions: [3.9.4..3.9.6]
  log: "IllegalStateException: Committed proposal cached out of order"
  within: 1m

- title: "ZOOKEEPER-2332: a server does not start, because a file of its log is empty"
  link: https://github.com/apache/zookeeper/pull/2141
  system: zookeeper
  versions: [3.8..3.9.2]
  log: "at org.apache.zookeeper.server.persistence.FileHeader.deserialize("
  within: 1m

# Since 3.9.3, a server deletes such a file only if it is the last one and has no bytes.
- title: "ZOOKEEPER-1621: a server does not start, because a file of its log lacks its header"
  link: https://github.com/apache/zookeeper/pull/982
  system: zookeeper
  versions: [3.9.3..3.9.6]
  log: "at org.apache.zookeeper.server.persistence.FileHeader.deserialize("
  within: 1m

- title: "ZOOKEEPER-2354: a server does not start, because its epoch is older than its data"
  link: https://github.com/apache/zookeeper/pull/1109
  system: zookeeper
  versions: [3.8..3.9.6]
  log: "IOException: The current epoch, *, is older than the last zxid"
  within: 1m

# The follower notices the gap only after it has cut back its log. Until then, the group may not serve for minutes.
- title: "ZOOKEEPER-2846: a follower loses committed writes, because the log of its leader has a gap"
  link: https://github.com/apache/zookeeper/pull/314
  system: zookeeper
  versions: [3.9.4..3.9.6]
  log: "ERROR ZKDatabase - Committed proposal cached out of order"
  classes: [lost write, stale read, resurrected write, replica divergence, wrong answer, unavailable, assertion]
  within: 3m
  from_any_node: true
