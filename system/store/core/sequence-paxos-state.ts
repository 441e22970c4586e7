// The state that both roles of Sequence Paxos share (`sequence-paxos.ts` has the overview). Four things are durable:
// the log, the `promised` ballot, the ballot under which the log was `accepted`, and the `decided` length.
//
// Only the methods here change them. Each hands its change to the outbox in the same step, so memory and disk differ
// only by the writes under way. The exception is the decided length, which is stored lazily (see `storeDecided`).
import { bottomBallot, bottomOf, compareBallots, epochOf } from "./ballot.js";
import { CommandLog } from "./command-log.js";
import type { Counters } from "./counters.js";
import type { Ballot, Command, DurableState, NodeId, PartitionTable, Snapshot, SnapshotHeader } from "./interface.js";
import type { Outbox } from "./outbox.js";

/**
 * "none": the node has promised nothing yet, or has just stepped down. The files of the two roles explain the others.
 */
export type Phase = "none" | "recover" | "prepare" | "accept";
export type Role = "leader" | "follower";

export interface PaxosHooks {
  /** Called when this node has promised a greater ballot. */
  promised(ballot: Ballot): void;
  /** Called when a follower has refused this leader, with the greater ballot that the follower has promised. */
  refused(promised: Ballot): void;
  /** This node lost its leadership and cannot answer the command, whose outcome is unknown. */
  lost(command: Command): void;
  /** Called when a peer lacks commands that this node has trimmed. */
  needsSnapshot(peer: NodeId): void;
}

export class PaxosState {
  /** The other members of the group. */
  peers: readonly NodeId[] = [];
  majority = 1;
  readonly log = new CommandLog();
  role: Role = "follower";
  phase: Phase = "none";
  #promised: Ballot = bottomBallot;
  #accepted: Ballot = bottomBallot;
  #decided = 0;
  /** The decided index of the last write. */
  #storedDecided = 0;

  constructor(
    readonly self: NodeId,
    members: readonly NodeId[],
    readonly outbox: Outbox,
    readonly counters: Counters,
    readonly hooks: PaxosHooks,
  ) {
    this.#setMembers(members);
  }

  /** Whether the log ends with the stop-sign of this epoch, decided or not. If so, no command may be appended. */
  get isStopped(): boolean {
    const { start, length } = this.log;
    const last = length > start ? this.log.get(length - 1) : null;
    return last?.type === "stop-sign" && last.next.epoch > epochOf(this.#promised);
  }

  get promised(): Ballot {
    return this.#promised;
  }

  get accepted(): Ballot {
    return this.#accepted;
  }

  get decided(): number {
    return this.#decided;
  }

  restore(state: DurableState): void {
    this.log.restartAt(state.snapshot?.index ?? 0, state.log);
    if (state.decided > this.log.length)
      throw new Error(`the disk holds ${this.log.length} commands, yet says that ${state.decided} are decided`);
    if (compareBallots(state.accepted, state.promised) > 0)
      throw new Error("the disk holds an accepted ballot above the promised one");

    this.#promised = state.promised;
    this.#accepted = state.accepted;
    this.#decided = state.decided;
    this.#storedDecided = state.decided;
  }

  /** Begins an epoch. Its log is the decided one, up to the stop-sign or a snapshot. */
  enter(epoch: number, members: readonly NodeId[]): void {
    this.#setMembers(members);
    this.promise(bottomOf(epoch));
    this.accept(bottomOf(epoch));
  }

  /** Replaces the log below a snapshot. A checkpoint must follow in the same turn. */
  skipTo({ index, configuration }: SnapshotHeader): void {
    // A majority may count on the commands that this node has accepted beyond the snapshot.
    const keepsTail = configuration.epoch === epochOf(this.#promised) && index < this.log.length;
    this.log.restartAt(index, keepsTail ? this.log.slice(index) : []);
    // The checkpoint will store the decided index. Before that, the log on disk is too short for it.
    this.#decided = index;
    this.#storedDecided = index;
  }

  /** Stores the whole state, so that the disk can drop the log below the snapshot. */
  checkpoint(table: PartitionTable, snapshot: Snapshot): void {
    const { promised, accepted, decided } = this;
    const log = this.log.slice(snapshot.index);
    const installed = this.log.start === snapshot.index;
    this.outbox.store({ type: "checkpoint", installed, state: { table, promised, accepted, snapshot, log, decided } });
  }

  promise(ballot: Ballot): void {
    const order = compareBallots(ballot, this.#promised);
    if (order < 0) throw new Error("a promise never shrinks");
    if (order === 0) return;
    this.#promised = ballot;
    this.outbox.store({ type: "promised", ballot });
    this.hooks.promised(ballot);
  }

  accept(ballot: Ballot): void {
    this.#accepted = ballot;
    this.outbox.store({ type: "accepted", ballot });
  }

  append(command: Command): void {
    this.outbox.storeCommand(this.log.length, command);
    this.log.append(command);
  }

  appendAll(commands: readonly Command[]): void {
    if (commands.length === 0) return;
    this.outbox.store({ type: "append", index: this.log.length, commands });
    for (const command of commands) this.log.append(command);
  }

  /** Replaces the log from `base` on. It skips decided commands, which are equal in all logs. */
  replaceTail(base: number, suffix: readonly Command[]): void {
    if (base > this.log.length) throw new Error(`a log of ${this.log.length} commands cannot go on at ${base}`);
    const from = Math.max(base, this.#decided);
    if (from < this.log.length) {
      this.outbox.store({ type: "truncate", length: from });
      this.log.truncate(from);
    }
    this.appendAll(from === base ? suffix : suffix.slice(from - base));
  }

  /** Decided commands stay decided: the index never shrinks. */
  decide(length: number): void {
    this.#decided = Math.max(this.#decided, length);
  }

  /**
   * Adds the decided index to this turn's write.
   * The index rarely needs a write of its own, because after a crash the node only learns the same decisions again.
   * But the index that a Promise reports must be on disk.
   */
  storeDecided(): void {
    if (this.#storedDecided === this.#decided) return;
    this.#storedDecided = this.#decided;
    this.outbox.store({ type: "decided", length: this.#decided });
  }

  endTurn(): void {
    if (this.outbox.hasOperations) this.storeDecided();
  }

  #setMembers(members: readonly NodeId[]): void {
    this.peers = members.filter((member) => member !== this.self);
    this.majority = Math.floor(members.length / 2) + 1;
  }
}
