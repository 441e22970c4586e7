// Counts what has happened in a node since its start. The admin port exports each count as a metric.

/** Returns all counters, each at 0. */
const noCounts = () => ({
  /** Commands that this node appended as the leader. */
  appended: 0,
  /** Decided commands that this node applied. */
  applied: 0,
  /** Repeated requests that got their stored answer, and were not applied again. */
  answered_from_session: 0,
  /** New ballots that the election chose for this node. */
  takeovers: 0,
  /** How often Sequence Paxos began to lead. */
  leaderships: 0,
  /** How often Sequence Paxos ceased to lead. */
  stepped_down: 0,
  /** Losses of the leader's messages that this node noticed as a follower. */
  gaps: 0,
  /**
   * How often this node, as the leader, sent a follower an AcceptSync, which makes the follower's log equal its own.
   */
  accept_syncs: 0,
  /** Gets that were answered without a log entry. */
  fast_reads: 0,
  /** Reads that were answered under a lease, without asking a majority whether this node still leads. */
  lease_reads: 0,
  snapshots_taken: 0,
  /** Snapshots that this node fetched from a peer. */
  snapshots_installed: 0,
  snapshot_parts_sent: 0,
  /** Changes of the group's members that this node has put into effect. */
  reconfigurations: 0,
  /** How often the failure detector began to suspect a peer. */
  suspicions: 0,
  /** How often the failure detector ceased to suspect a peer. */
  restores: 0,
  /** Clients' requests that were passed on to another node. */
  forwarded: 0,
  /** Clients' requests that this node refused. */
  refused: 0,
  /** CheckIn messages (`bootstrap.ts`) from nodes of another cluster, or with another configuration. */
  check_ins_refused: 0,
  /** Partition tables from peers that did not fit this node's configuration, or differed from its own table. */
  tables_refused: 0,
});
type CounterName = keyof ReturnType<typeof noCounts>;

export class Counters {
  readonly #counts = noCounts();

  count(name: CounterName): void {
    this.#counts[name] += 1;
  }

  all(): Readonly<Record<string, number>> {
    return { ...this.#counts };
  }
}
