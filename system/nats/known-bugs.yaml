# The symptoms of published bugs (docs/hunt.md#known-bugs). The versions are those of the reports.

- title: "NATS 6188: after a restart, servers delete a stream as orphaned"
  link: https://github.com/nats-io/nats-server/issues/6188
  system: nats
  versions: [2.9]
  log: "Detected orphaned stream *, will cleanup"
  classes: [lost write, unavailable]
  within: 2m
  from_any_node: true

- title: "NATS 7556: a server with a corrupt snapshot deletes a stream as orphaned"
  link: https://github.com/nats-io/nats-server/issues/7556
  system: nats
  versions: [2.12.1]
  log: "Detected orphaned stream *, will cleanup"
  classes: [lost write, unavailable]
  within: 2m
  from_any_node: true
