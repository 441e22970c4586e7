// Counts what has happened in a node since its start. The admin port exports each count as a metric.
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
  stepped_down: 0,
  /** Losses of the leader's messages that this node noticed as a follower. */
  gaps: 0,
  /** How often this node, as the leader, synchronised a follower. */
  accept_syncs: 0,
  /** Gets that were answered without a log entry. */
  fast_reads: 0,
  /** Reads that were answered under a lease, without a round of confirmations. */
  lease_reads: 0,
  snapshots_taken: 0,
  snapshots_installed: 0,
  snapshot_parts_sent: 0,
  reconfigurations: 0,
  /** How often the failure detector began to suspect a peer. */
  suspicions: 0,
  /** How often the failure detector ceased to suspect a peer. */
  restores: 0,
  /** Clients' requests that were passed on to another node. */
  forwarded: 0,
  refused: 0,
  check_ins_refused: 0,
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
