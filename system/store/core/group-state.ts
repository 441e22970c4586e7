// A node's copy of its group's state. Sequence Paxos only decides a log. This class applies the decided commands to
// the replica (`replica.ts`), extends the hash chain over them (`log-hash.ts`), takes a snapshot from time to time, and
// trims the log behind the snapshots. The README of the store describes the life of a snapshot.
import { greaterBallot } from "./ballot.js";
import type { Counters } from "./counters.js";
import type {
  ClientResponse,
  CoreConfiguration,
  CoreDecision,
  GroupId,
  PartitionTable,
  Snapshot,
  Waiter,
} from "./interface.js";
import { LogHash } from "./log-hash.js";
import { Replica } from "./replica.js";
import type { SequencePaxos } from "./sequence-paxos.js";
import { snapshotOf } from "./snapshot.js";
import type { SnapshotSender } from "./snapshot-sender.js";

/** While a peer fetches the current snapshot, the next one is due only after this many times as many commands. */
const TRANSFER_FACTOR = 4;

export interface GroupStateParts {
  readonly table: PartitionTable;
  readonly group: GroupId;
  readonly limits: CoreConfiguration["limits"];
  readonly counters: Counters;
  readonly paxos: SequencePaxos;
  /** Holds the latest snapshot, and hands it out to peers. */
  readonly sender: SnapshotSender;
  answer(waiter: Waiter, response: ClientResponse): void;
}

export class GroupState {
  replica: Replica;
  logHash: LogHash;

  constructor(private readonly parts: GroupStateParts) {
    [this.replica, this.logHash] = this.#load(parts.sender.snapshot);
  }

  /** Applies decided commands. Every member applies them, but only the leader answers. */
  apply(): void {
    const { replica, logHash, parts } = this;
    const { paxos } = parts;
    const { log, decided } = paxos.state;
    while (logHash.length < Math.min(decided, log.length)) logHash.advance(log.get(logHash.length));
    const due = Math.min(this.#appliedLengthDue(paxos), log.length);
    while (replica.applied < due) {
      const answer = replica.apply(log.get(replica.applied));
      if (answer !== null && paxos.isLeader) parts.answer(answer.waiter, answer.response);
    }
    log.compact(Math.min(replica.applied, decided), (key) => replica.stateMachine.canonicalKey(key));
  }

  /** A command is due once decided: durable at a majority under the leader's ballot. */
  #appliedLengthDue(paxos: SequencePaxos): number {
    return paxos.state.decided;
  }

  /** Takes a snapshot if enough commands were applied, or an epoch has begun: new members start from its snapshot. */
  snapshotIfDue(): void {
    const { replica, logHash } = this;
    const { table, limits, counters, paxos, sender } = this.parts;
    const last = sender.snapshot;

    // A snapshot costs about as much as one command for each key. So large states wait longer.
    const usual = Math.max(limits.snapshotEvery, replica.stateMachine.size);
    // A transfer carries the sessions too. If a newer snapshot overtook it each time, the transfer would never end.
    const distance = sender.isBusy ? (usual + replica.sessions.size) * TRANSFER_FACTOR : usual;
    const isDue = replica.applied - last.index >= distance || replica.configuration.epoch > last.configuration.epoch;
    if (!isDue || replica.applied !== logHash.length) return;

    const ballot = greaterBallot(paxos.state.accepted, last.ballot);
    sender.snapshot = snapshotOf(replica, ballot, logHash.digest, limits.pieceEntries);
    paxos.state.checkpoint(table, sender.snapshot);

    // Keep the commands since the snapshot before, so that a short absence costs no transfer.
    paxos.state.log.trim(last.index);
    logHash.trim(last.index);
    counters.count("snapshots_taken");
  }

  /** Replaces the state by a peer's snapshot, which must be ahead of the decided log. */
  install(snapshot: Snapshot): void {
    const { table, counters, paxos, sender } = this.parts;
    [this.replica, this.logHash] = this.#load(snapshot);
    sender.snapshot = snapshot;
    paxos.state.skipTo(snapshot);
    paxos.state.checkpoint(table, snapshot);
    counters.count("snapshots_installed");
  }

  /** The decided commands after index `from`, each with the hash of the log up to it. */
  decisions(from: number): readonly CoreDecision[] {
    const { log } = this.parts.paxos.state;
    return this.logHash.after(Math.max(from, log.start)).map(({ index, hash }) => {
      // If a bug removed a decided command, the node must still be able to report that.
      const command = index <= log.length ? log.get(index - 1) : null;
      return { index, hash, command };
    });
  }

  #load(snapshot: Snapshot): readonly [Replica, LogHash] {
    const { group, limits, counters } = this.parts;
    return [new Replica(group, limits.sessions, counters, snapshot), new LogHash(snapshot.index, snapshot.logHash)];
  }
}
