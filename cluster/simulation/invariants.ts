// Invariants, checked after every turn that writes. They compare nodes' states, messages and disks.
//
// They assume this fault model: any number of crashes, pauses, cuts and resets may happen. A batch
// may be lost or torn before its fsync returns, but never afterwards.
import type { DeterministicSystem, MessageClaim, NodeInspection, NodeName, DiskInspection } from "../index.js";
import type { Checker, Result, ViolationClass } from "../../checker/index.js";

/** The part of a `SimulatedNode` that the invariants read. */
export interface WatchedNode {
  readonly at: number;
  readonly name: NodeName;
  readonly incarnation: number;
  readonly node: { inspect(): NodeInspection | null } | null;
  readonly disk: { readonly image: unknown; readonly forgotten?: string | null };
}

export interface InvariantViolation {
  readonly invariant: InvariantName;
  readonly message: string;
  readonly timeNs: number;
  /** The node that broke the invariant. */
  readonly node: string;
}

/** Each invariant, with the class of its violations. */
const classes = {
  "one leader per ballot": "replica divergence",
  "ballots only grow": "replica divergence",
  "promises are kept": "replica divergence",
  "decided logs are prefixes of one another": "replica divergence",
  "nothing decided is forgotten": "lost write",
  "equal logs mean equal state": "replica divergence",
  "claims are durable": "lost write",
  "durable writes survive": "lost write",
  "links keep their order": "replica divergence",
  "a connected group serves": "unavailable",
  "an epoch has one set of members": "replica divergence",
  "only members vote": "replica divergence",
} as const satisfies Record<string, ViolationClass>;
export type InvariantName = keyof typeof classes;
export const invariantNames = Object.keys(classes) as readonly InvariantName[];

const none: readonly number[] = [];

class NodeRecord {
  incarnation = 0;
  decided = 0;
  ballot = none;
  /** The greatest ballot of a promise that it has sent. */
  sentPromise = none;
  /** The log's accepted ballot and length in that promise. */
  sentLog: NonNullable<MessageClaim["log"]> | null = null;
  /** The last acceptance that it has sent. */
  sentAccepted: MessageClaim | null = null;
  /** The last ballot that it led since its start. */
  led: readonly number[] | null = null;
  /** Its group, and the greatest epoch in which it was seen. */
  group: number | null = null;
  epoch = 0;
  /** It knows nothing of what it promised and accepted up to this epoch. Null if it was never wiped. */
  wipedIn: number | null = null;
}

interface GroupRecord {
  /** Log hashes and state hashes, by decided length. */
  readonly logHashes: Map<number, string>;
  readonly stateHashes: Map<number, string>;
  /** The members, by epoch. */
  readonly members: Map<number, readonly number[]>;
}

/** A limit, because a broken run would fill the memory. */
const maxViolations = 20;
const keptHashes = 200_000;

export function compareNumbers(left: readonly number[], right: readonly number[]): number {
  const length = Math.max(left.length, right.length);
  for (let at = 0; at < length; at += 1) {
    const difference = (left[at] ?? 0) - (right[at] ?? 0);
    if (difference !== 0) return difference;
  }
  return 0;
}

/**
 * Whether a sent promise already reported this acceptance.
 * The acceptance may then leave after the greater promise, because the order makes no difference to
 * the receiver. This happens when a node handles both in one turn.
 */
function covers(sent: NodeRecord["sentLog"], { ballot, length }: MessageClaim): boolean {
  return sent !== null && compareNumbers(sent.accepted, ballot) === 0 && sent.length >= length;
}

export class Invariants {
  readonly #nodes: NodeRecord[];
  readonly #groups = new Map<number, GroupRecord>();
  readonly #leaders = new Map<string, string>();
  readonly violations: InvariantViolation[] = [];
  /** How often each invariant was checked. An unchecked one proves nothing. */
  readonly checks: { [Name in InvariantName]: number };

  constructor(
    count: number,
    private readonly system: DeterministicSystem,
    private readonly nowNs: () => number,
    private readonly onViolation: (violation: InvariantViolation) => void = () => undefined,
  ) {
    this.#nodes = Array.from({ length: count }, () => new NodeRecord());
    this.checks = Object.fromEntries(invariantNames.map((name) => [name, 0])) as { [Name in InvariantName]: number };
  }

  /** The number of ballots under which a node has proposed. */
  get leaderships(): number {
    return this.#leaders.size;
  }

  /** Checks at a start that the node's sent promises are on its disk. */
  started(node: WatchedNode): void {
    const record = this.#record(node);
    const disk = this.system.inspectDisk?.(node.disk.image);
    const forgot = () => `${node.name} forgot in a crash that it had promised ${record.sentPromise.join(".")}`;
    if (disk !== undefined)
      this.#hold(node, "promises are kept", compareNumbers(disk.promised, record.sentPromise) >= 0, forgot);
    const { forgotten = null } = node.disk;
    this.#hold(node, "durable writes survive", forgotten === null, () => `${node.name} started with ${forgotten}`);
    record.incarnation = node.incarnation;
    record.decided = 0;
    record.ballot = none;
    record.led = null;
  }

  /** Records a wiped disk. The node may promise or accept again only in a later epoch. */
  wiped(node: WatchedNode): void {
    const record = this.#record(node);
    record.wipedIn = record.epoch;
    record.sentPromise = none;
    record.sentLog = null;
  }

  /** Checks a node after a turn that writes. Other turns cannot change the checked state. */
  wrote(node: WatchedNode): void {
    // The first turn is part of the start, and may already write a snapshot.
    if (this.#record(node).incarnation !== node.incarnation) this.started(node);
    const seen = node.node?.inspect() ?? null;
    if (seen !== null) this.saw(node, seen);
  }

  saw(node: WatchedNode, seen: NodeInspection): void {
    const record = this.#record(node);
    const wentBack = () => `${node.name} went back from ballot ${record.ballot.join(".")} to ${seen.ballot.join(".")}`;
    this.#hold(node, "ballots only grow", compareNumbers(seen.ballot, record.ballot) >= 0, wentBack);
    record.ballot = seen.ballot;
    this.#configure(node, seen);
    if (seen.leads) this.#lead(node, seen);
    const forgot = () => `${node.name} had decided ${record.decided} commands and now says ${seen.decided}`;
    this.#hold(node, "nothing decided is forgotten", seen.decided >= record.decided, forgot);
    if (seen.decided !== record.decided) this.#decide(node, seen);
    record.decided = seen.decided;
  }

  delivered(node: WatchedNode, from: NodeName, isOvertaken: boolean): void {
    const message = (): string => `${node.name} took data of an old connection from ${from} after that of a newer one`;
    this.#hold(node, "links keep their order", !isOvertaken, message);
  }

  /** Records whether a partitioned group served in time while one node still heard a majority. */
  serves(node: WatchedNode, holds: boolean, message: () => string): void {
    this.#hold(node, "a connected group serves", holds, message);
  }

  /** Checks that outgoing messages claim only durable state and break no earlier promise. */
  sending(node: WatchedNode, messages: readonly unknown[]): void {
    const { claimOf, inspectDisk } = this.system;
    if (claimOf === undefined || inspectDisk === undefined) return;
    for (const message of messages) {
      const claim = claimOf(message);
      if (claim === null) continue;
      this.#vote(node, claim);
      if (claim.type === "promised") this.#promise(node, claim, inspectDisk(node.disk.image));
      else this.#accept(node, claim, inspectDisk(node.disk.image));
    }
  }

  #promise(node: WatchedNode, { ballot, log }: MessageClaim, disk: DiskInspection): void {
    const record = this.#record(node);
    const early = () => `${node.name} sent its promise of ${ballot.join(".")} before it was durable`;
    this.#hold(node, "claims are durable", compareNumbers(disk.promised, ballot) >= 0, early);
    const { sentAccepted: before } = record;
    if (before !== null && log !== undefined && compareNumbers(log.accepted, before.ballot) === 0) {
      const shorter = () =>
        `${node.name} had accepted ${before.length} commands under ${before.ballot.join(".")} and now reports ${log.length}`;
      this.#hold(node, "promises are kept", log.length >= before.length, shorter);
    }
    if (compareNumbers(ballot, record.sentPromise) <= 0) return;
    record.sentPromise = ballot;
    record.sentLog = log ?? null;
  }

  #accept(node: WatchedNode, claim: MessageClaim, disk: DiskInspection): void {
    const record = this.#record(node);
    const { ballot, length } = claim;
    const { sentPromise, sentLog } = record;
    const late = () => `${node.name} accepted under ${ballot.join(".")} after it had promised ${sentPromise.join(".")}`;
    this.#hold(node, "promises are kept", compareNumbers(ballot, sentPromise) >= 0 || covers(sentLog, claim), late);
    record.sentAccepted = claim;
    const order = compareNumbers(disk.accepted, ballot);
    const early = () =>
      `${node.name} said that ${length} commands were accepted under ${ballot.join(".")} before that was durable ` +
      `(on disk: ${disk.length} under ${disk.accepted.join(".")})`;
    this.#hold(node, "claims are durable", order > 0 || (order === 0 && disk.length >= length), early);
  }

  #configure(node: WatchedNode, { group, epoch, members }: NodeInspection): void {
    const record = this.#record(node);
    record.group = group;
    record.epoch = Math.max(record.epoch, epoch ?? 0);
    if (epoch === undefined || members === undefined) return;
    const epochs = this.#group(group).members;
    const known = epochs.get(epoch) ?? members;
    epochs.set(epoch, known);
    const differ = () =>
      `${node.name} has the members ${members.join(", ")} in epoch ${epoch} of group ${group}, and a node before it had ${known.join(", ")}`;
    this.#hold(node, "an epoch has one set of members", compareNumbers(known, members) === 0, differ);
  }

  #vote(node: WatchedNode, { type, ballot, epoch = 0 }: MessageClaim): void {
    const { group, wipedIn } = this.#record(node);
    const vote = (): string => `${node.name} ${type} under ${ballot.join(".")}`;
    const wiped = () => `${vote()}, though its disk was emptied and it cannot know what it promised before`;
    if (wipedIn !== null) this.#hold(node, "promises are kept", epoch > wipedIn, wiped);
    const members = group === null ? undefined : this.#group(group).members.get(epoch);
    const outside = () => `${vote()}, though it is no member of group ${group} in epoch ${epoch}`;
    if (members !== undefined) this.#hold(node, "only members vote", members.includes(node.at + 1), outside);
  }

  #lead(node: WatchedNode, seen: NodeInspection): void {
    const record = this.#record(node);
    const led = record.incarnation === node.incarnation ? record.led : null;
    if (led !== null && compareNumbers(led, seen.ballot) === 0) {
      this.checks["one leader per ballot"] += 1;
      return;
    }
    record.incarnation = node.incarnation;
    record.led = seen.ballot;
    const name = `${seen.group}/${seen.ballot.join(".")}`;
    const leader = `${node.name} in its start ${node.incarnation}`;
    const other = this.#leaders.get(name);
    if (other === undefined) this.#leaders.set(name, leader);
    const twice = () =>
      `ballot ${seen.ballot.join(".")} of group ${seen.group} was led by ${other ?? ""} and by ${leader}`;
    this.#hold(node, "one leader per ballot", other === undefined || other === leader, twice);
  }

  #decide(node: WatchedNode, seen: NodeInspection): void {
    const group = this.#group(seen.group);
    const { decided, logHash, stateHash } = seen;
    this.#agree(node, group.logHashes, decided, logHash, "decided logs are prefixes of one another", () => {
      return `${node.name} has decided another log of ${decided} commands in group ${seen.group} than a node before it`;
    });
    this.#agree(node, group.stateHashes, decided, stateHash, "equal logs mean equal state", () => {
      return `${node.name} has another state after ${decided} commands of group ${seen.group} than a node before it`;
    });
  }

  #agree(
    node: WatchedNode,
    hashes: Map<number, string>,
    decided: number,
    hash: string,
    invariant: InvariantName,
    message: () => string,
  ): void {
    const known = hashes.get(decided);
    if (known !== undefined) return this.#hold(node, invariant, known === hash, message);
    hashes.set(decided, hash);
    // The oldest goes first; replicas that lag further behind are compared when they have caught up.
    if (hashes.size > keptHashes) for (const oldest of hashes.keys()) return void hashes.delete(oldest);
  }

  #hold(node: WatchedNode, invariant: InvariantName, holds: boolean, message: () => string): void {
    this.checks[invariant] += 1;
    if (holds || this.violations.length >= maxViolations) return;
    const violation = { invariant, message: message(), timeNs: this.nowNs(), node: node.name };
    this.violations.push(violation);
    this.onViolation(violation);
  }

  #group(group: number): GroupRecord {
    const record = this.#groups.get(group) ?? { logHashes: new Map(), stateHashes: new Map(), members: new Map() };
    this.#groups.set(group, record);
    return record;
  }

  #record(node: WatchedNode): NodeRecord {
    const record = this.#nodes[node.at];
    if (record === undefined) throw new Error(`there is no node ${node.at}`);
    return record;
  }
}

/** The violations of a world as a checker. */
export function judgeInvariants(
  violations: readonly InvariantViolation[],
  checks: Readonly<Record<InvariantName, number>>,
): Checker {
  const result: Result = {
    valid: violations.length === 0,
    violations: violations.map(({ invariant, message, timeNs }) => ({
      class: classes[invariant],
      message: `${message} (invariant: ${invariant})`,
      timeNs,
      fingerprint: `${classes[invariant]}/invariants/${invariant}`,
    })),
  };
  return {
    name: "invariants",
    check: ({ groups = [] }) => ({ ...result, details: { checks: { ...checks }, groups: groups.length } }),
  };
}
