// Safety invariants of a Paxos-like protocol, checked inside a simulation. A checker sees only what clients saw, and
// many protocol bugs reach a client only after further bad luck. A simulation can look into the nodes, so it catches
// such a bug at the moment when a node breaks a rule: for example, when it sends a promise that is not yet on its disk.
//
// The system describes its state (`inspect`), its disk (`inspectDisk`) and its messages (`claimOf`) in common terms:
//
// - A *ballot* is a leader's term, as a list of numbers that is compared from left to right.
// - A *claim* is what a message asserts about its sender: that it has *promised* a ballot (it will refuse lower ones),
//   or that it has *accepted* the first `length` commands of the log under a ballot.
// - An *incarnation* is one start of a node.
// - `node.ts` explains turns, `disk.ts` batches, and system/store/core/configuration.ts epochs.
//
// The invariants hold under any number of crashes, pauses, cuts and resets. A batch may be lost or torn before its
// fsync returns, but never afterwards.
import { plural } from "../../../common/index.js";
import type {
  DeterministicSystem,
  MessageClaim,
  NodeInspection,
  NodeName,
  DiskInspection,
} from "../../../cluster/index.js";
import type { Checker, Result, ViolationClass } from "../../../checker/index.js";

/** The part of a `SimulatedNode` that the invariants read. */
export interface WatchedNode {
  /** The node's index in the cluster, from 0. */
  readonly index: number;
  readonly name: NodeName;
  readonly incarnation: number;
  /** The system's own code in the running process, or null while the node is down. */
  readonly node: { inspect(): NodeInspection | null } | null;
  /** `image` is the durable state, and `forgotten` describes what the last start failed to recover (see `disk.ts`). */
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
const violationClasses = {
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
export type InvariantName = keyof typeof violationClasses;
export const invariantNames = Object.keys(violationClasses) as readonly InvariantName[];

/** Compares as lower than every real ballot. */
const noBallot: readonly number[] = [];

/** What the invariants remember about one node. */
class NodeRecord {
  /** The start of the node to which `decided`, `ballot` and `led` refer. */
  incarnation = 0;
  /** The length of the decided log when the node was last inspected. */
  decided = 0;
  /** The node's ballot when it was last inspected. */
  ballot = noBallot;
  /** The greatest ballot that the node has promised in a message. */
  sentPromise = noBallot;
  /** The accepted ballot and the length of the log, as that promise reported them. */
  sentLog: NonNullable<MessageClaim["log"]> | null = null;
  /** The last acceptance that the node has sent. */
  sentAccepted: MessageClaim | null = null;
  /** The last ballot under which the node has led since its start. */
  led: readonly number[] | null = null;
  /** The node's group, or null until the node has been inspected. */
  group: number | null = null;
  /** The greatest epoch in which the node was seen. */
  epoch = 0;
  /** The epoch in which the node's disk was last wiped, or null. The node has forgotten its votes up to that epoch. */
  wipedIn: number | null = null;
}

/**
 * What the nodes of one group must agree on. The first node that reaches a length of the log, or an epoch, sets the
 * entry for it, and every later node must report the same.
 */
interface GroupRecord {
  /** The hash of the decided log, by its length. */
  readonly logHashes: Map<number, string>;
  /** The hash of the state machine, by the number of decided commands. */
  readonly stateHashes: Map<number, string>;
  /** The members, by epoch. */
  readonly members: Map<number, readonly number[]>;
}

/** Only this many violations are kept, because a broken run would otherwise fill the memory with them. */
const maxViolations = 20;
/** A group remembers the hashes of this many lengths of its log. */
const maxHashesPerGroup = 200_000;

/** Compares two lists lexicographically, with missing elements as 0. The result is negative, zero or positive. */
export function compareNumbers(left: readonly number[], right: readonly number[]): number {
  const length = Math.max(left.length, right.length);
  for (let index = 0; index < length; index += 1) {
    const difference = (left[index] ?? 0) - (right[index] ?? 0);
    if (difference !== 0) return difference;
  }
  return 0;
}

/**
 * Whether the log that a sent promise described already includes this acceptance.
 *
 * An acceptance under a lower ballot must not follow a promise, because the new leader would not know of it. But a node
 * that accepts and then promises in one turn may send the two messages in either order. That is harmless if the promise
 * itself has told the new leader of the accepted commands.
 */
function isReportedByPromise(promisedLog: NodeRecord["sentLog"], { ballot, length }: MessageClaim): boolean {
  return promisedLog !== null && compareNumbers(promisedLog.accepted, ballot) === 0 && promisedLog.length >= length;
}

export class Invariants {
  readonly #nodes: NodeRecord[];
  readonly #groups = new Map<number, GroupRecord>();
  /** The first leader of each ballot, as a text that names the node and its incarnation. The key is "group/ballot". */
  readonly #leaders = new Map<string, string>();
  readonly violations: InvariantViolation[] = [];
  /** How often each invariant was checked. An invariant that was never checked proves nothing. */
  readonly checks: { [Name in InvariantName]: number };

  constructor(
    /** The number of nodes. */
    count: number,
    private readonly system: DeterministicSystem,
    private readonly nowNs: () => number,
    private readonly onViolation: (violation: InvariantViolation) => void = () => undefined,
  ) {
    this.#nodes = Array.from({ length: count }, () => new NodeRecord());
    this.checks = Object.fromEntries(invariantNames.map((name) => [name, 0])) as { [Name in InvariantName]: number };
  }

  /** The number of ballots under which some node was seen to lead. */
  get leaderships(): number {
    return this.#leaders.size;
  }

  /** Checks, when a node starts, that its disk still holds every promise that it sent and every durable write. */
  started(node: WatchedNode): void {
    const record = this.#nodeRecord(node);

    const disk = this.system.inspectDisk?.(node.disk.image);
    const describeForgottenPromise = () =>
      `${node.name} forgot in a crash that it had promised ${record.sentPromise.join(".")}`;
    if (disk !== undefined)
      this.#check(
        node,
        "promises are kept",
        compareNumbers(disk.promised, record.sentPromise) >= 0,
        describeForgottenPromise,
      );

    const { forgotten = null } = node.disk;
    this.#check(node, "durable writes survive", forgotten === null, () => `${node.name} started with ${forgotten}`);

    record.incarnation = node.incarnation;
    record.decided = 0;
    record.ballot = noBallot;
    record.led = null;
  }

  /** Records a wiped disk. The node may promise or accept again only in a later epoch. */
  wiped(node: WatchedNode): void {
    const record = this.#nodeRecord(node);
    record.wipedIn = record.epoch;
    record.sentPromise = noBallot;
    record.sentLog = null;
  }

  /** Checks a node after a turn that writes to the disk. The state is not inspected after other turns. */
  wrote(node: WatchedNode): void {
    // A node's first turn runs inside its start, before the simulation calls `started`. If that turn writes, call
    // `started` here, so that the new process is not compared with the state of the previous one.
    if (this.#nodeRecord(node).incarnation !== node.incarnation) this.started(node);
    const state = node.node?.inspect() ?? null;
    if (state !== null) this.saw(node, state);
  }

  /** Checks a node's state against its own earlier states and against those of the other nodes. */
  saw(node: WatchedNode, state: NodeInspection): void {
    const record = this.#nodeRecord(node);

    const describeLowerBallot = () =>
      `${node.name} went back from ballot ${record.ballot.join(".")} to ${state.ballot.join(".")}`;
    this.#check(node, "ballots only grow", compareNumbers(state.ballot, record.ballot) >= 0, describeLowerBallot);
    record.ballot = state.ballot;

    this.#checkMembers(node, state);
    if (state.leads) this.#checkLeader(node, state);

    const describeForgottenDecision = () =>
      `${node.name} had decided ${plural(record.decided, "command")} and now says ${state.decided}`;
    this.#check(node, "nothing decided is forgotten", state.decided >= record.decided, describeForgottenDecision);
    if (state.decided !== record.decided) this.#checkDecidedPrefix(node, state);
    record.decided = state.decided;
  }

  /** Checks a delivery. `isOvertaken` means that the node has already got later messages from the same sender. */
  delivered(node: WatchedNode, from: NodeName, isOvertaken: boolean): void {
    const message = (): string => `${node.name} took data of an old connection from ${from} after that of a newer one`;
    this.#check(node, "links keep their order", !isOvertaken, message);
  }

  /**
   * Records a check of liveness that the caller has made. `holds` says whether the node's group served in time, in a
   * situation in which it had to, such as a partition in which one node still hears a majority.
   */
  serves(node: WatchedNode, holds: boolean, message: () => string): void {
    this.#check(node, "a connected group serves", holds, message);
  }

  /** Checks that outgoing messages claim only durable state and break no earlier promise. */
  sending(node: WatchedNode, messages: readonly unknown[]): void {
    const { claimOf, inspectDisk } = this.system;
    if (claimOf === undefined || inspectDisk === undefined) return;

    for (const message of messages) {
      const claim = claimOf(message);
      if (claim === null) continue;

      this.#checkVoter(node, claim);
      if (claim.type === "promised") this.#checkPromise(node, claim, inspectDisk(node.disk.image));
      else this.#checkAcceptance(node, claim, inspectDisk(node.disk.image));
    }
  }

  /**
   * Checks that a promise is on the disk, and that the log which it reports lacks nothing that the node has accepted.
   */
  #checkPromise(node: WatchedNode, { ballot, log }: MessageClaim, disk: DiskInspection): void {
    const record = this.#nodeRecord(node);
    const describeEarlyPromise = () => `${node.name} sent its promise of ${ballot.join(".")} before it was durable`;
    this.#check(node, "claims are durable", compareNumbers(disk.promised, ballot) >= 0, describeEarlyPromise);

    const { sentAccepted: lastAcceptance } = record;
    if (lastAcceptance !== null && log !== undefined && compareNumbers(log.accepted, lastAcceptance.ballot) === 0) {
      const describeShorterLog = () =>
        `${node.name} had accepted ${plural(lastAcceptance.length, "command")} under ${lastAcceptance.ballot.join(".")} and now reports ${log.length}`;
      this.#check(node, "promises are kept", log.length >= lastAcceptance.length, describeShorterLog);
    }

    if (compareNumbers(ballot, record.sentPromise) <= 0) return;
    record.sentPromise = ballot;
    record.sentLog = log ?? null;
  }

  /** Checks that an acceptance breaks no earlier promise, and that it is on the disk. */
  #checkAcceptance(node: WatchedNode, claim: MessageClaim, disk: DiskInspection): void {
    const record = this.#nodeRecord(node);
    const { ballot, length } = claim;
    const { sentPromise, sentLog } = record;

    const keepsPromise = compareNumbers(ballot, sentPromise) >= 0 || isReportedByPromise(sentLog, claim);
    const describeBrokenPromise = () =>
      `${node.name} accepted under ${ballot.join(".")} after it had promised ${sentPromise.join(".")}`;
    this.#check(node, "promises are kept", keepsPromise, describeBrokenPromise);
    record.sentAccepted = claim;

    // The acceptance is durable if the disk has that many commands under the same ballot. It also counts as durable if
    // the disk has a greater ballot, because the log may then have been replaced, and its length proves nothing.
    const diskVersusClaim = compareNumbers(disk.accepted, ballot);
    const isDurable = diskVersusClaim > 0 || (diskVersusClaim === 0 && disk.length >= length);
    const describeEarlyAcceptance = () =>
      `${node.name} said that it had accepted ${plural(length, "command")} under ${ballot.join(".")} before that was durable ` +
      `(on disk: ${disk.length} under ${disk.accepted.join(".")})`;
    this.#check(node, "claims are durable", isDurable, describeEarlyAcceptance);
  }

  /** Checks that the node has the same members in its epoch as all other nodes have had in that epoch. */
  #checkMembers(node: WatchedNode, { group, epoch, members }: NodeInspection): void {
    const record = this.#nodeRecord(node);
    record.group = group;
    record.epoch = Math.max(record.epoch, epoch ?? 0);
    if (epoch === undefined || members === undefined) return;

    const membersByEpoch = this.#groupRecord(group).members;
    const known = membersByEpoch.get(epoch) ?? members;
    membersByEpoch.set(epoch, known);
    const describeDifference = () =>
      `${node.name} has the members ${members.join(", ")} in epoch ${epoch} of group ${group}, and a node before it had ${known.join(", ")}`;
    this.#check(node, "an epoch has one set of members", compareNumbers(known, members) === 0, describeDifference);
  }

  /** Checks that a node which promises or accepts is a member in that epoch, and has not been wiped in it. */
  #checkVoter(node: WatchedNode, { type, ballot, epoch = 0 }: MessageClaim): void {
    const { group, wipedIn } = this.#nodeRecord(node);
    const describeVote = (): string => `${node.name} ${type} under ${ballot.join(".")}`;

    const describeWipedVoter = () =>
      `${describeVote()}, though its disk was emptied and it cannot know what it promised before`;
    if (wipedIn !== null) this.#check(node, "promises are kept", epoch > wipedIn, describeWipedVoter);

    const members = group === null ? undefined : this.#groupRecord(group).members.get(epoch);
    const describeOutsider = () => `${describeVote()}, though it is no member of group ${group} in epoch ${epoch}`;
    // Members are numbered from 1.
    if (members !== undefined)
      this.#check(node, "only members vote", members.includes(node.index + 1), describeOutsider);
  }

  /** Checks that no other node, and no earlier start of this node, has led the same ballot. */
  #checkLeader(node: WatchedNode, state: NodeInspection): void {
    const record = this.#nodeRecord(node);
    const led = record.incarnation === node.incarnation ? record.led : null;
    if (led !== null && compareNumbers(led, state.ballot) === 0) {
      // This leadership was checked when it began, so only count the check.
      this.checks["one leader per ballot"] += 1;
      return;
    }

    record.incarnation = node.incarnation;
    record.led = state.ballot;

    const ballotKey = `${state.group}/${state.ballot.join(".")}`;
    const leader = `${node.name} in its start ${node.incarnation}`;
    const firstLeader = this.#leaders.get(ballotKey);
    if (firstLeader === undefined) this.#leaders.set(ballotKey, leader);

    const describeTwoLeaders = () =>
      `ballot ${state.ballot.join(".")} of group ${state.group} was led by ${firstLeader ?? ""} and by ${leader}`;
    this.#check(node, "one leader per ballot", firstLeader === undefined || firstLeader === leader, describeTwoLeaders);
  }

  /** Checks that the node's decided log and its state equal those of other nodes at the same length of the log. */
  #checkDecidedPrefix(node: WatchedNode, state: NodeInspection): void {
    const group = this.#groupRecord(state.group);
    const { decided, logHash, stateHash } = state;
    this.#checkSameHash(node, group.logHashes, decided, logHash, "decided logs are prefixes of one another", () => {
      return `${node.name} has decided another log of ${plural(decided, "command")} in group ${state.group} than a node before it`;
    });
    this.#checkSameHash(node, group.stateHashes, decided, stateHash, "equal logs mean equal state", () => {
      return `${node.name} has another state after ${plural(decided, "command")} of group ${state.group} than a node before it`;
    });
  }

  /** Compares `hash` with the entry of `hashes` for the length `decided`, or makes it that entry if there is none. */
  #checkSameHash(
    node: WatchedNode,
    hashes: Map<number, string>,
    decided: number,
    hash: string,
    invariant: InvariantName,
    message: () => string,
  ): void {
    const known = hashes.get(decided);
    if (known !== undefined) return this.#check(node, invariant, known === hash, message);

    hashes.set(decided, hash);
    if (hashes.size <= maxHashesPerGroup) return;

    // Forget the oldest hash. A replica that lags further behind is compared when it has caught up.
    const [oldest] = hashes.keys();
    if (oldest !== undefined) hashes.delete(oldest);
  }

  /**
   * Counts a check, and records a violation unless `holds`. The message is a function, so that a pass formats nothing.
   */
  #check(node: WatchedNode, invariant: InvariantName, holds: boolean, message: () => string): void {
    this.checks[invariant] += 1;
    if (holds || this.violations.length >= maxViolations) return;

    const violation = { invariant, message: message(), timeNs: this.nowNs(), node: node.name };
    this.violations.push(violation);
    this.onViolation(violation);
  }

  #groupRecord(group: number): GroupRecord {
    const record = this.#groups.get(group) ?? { logHashes: new Map(), stateHashes: new Map(), members: new Map() };
    this.#groups.set(group, record);
    return record;
  }

  #nodeRecord(node: WatchedNode): NodeRecord {
    const record = this.#nodes[node.index];
    if (record === undefined) throw new Error(`the simulation has no node with the index ${node.index}`);
    return record;
  }
}

/**
 * Wraps the violations that a simulation has found as a checker, so that they enter the verdict like any other.
 * `checks` says how often each invariant was checked. A violation's `fingerprint`, by which Minos recognises the same
 * bug in other runs, names only its class and its invariant.
 */
export function judgeInvariants(
  violations: readonly InvariantViolation[],
  checks: Readonly<Record<InvariantName, number>>,
): Checker {
  const result: Result = {
    valid: violations.length === 0,
    violations: violations.map(({ invariant, message, timeNs }) => ({
      class: violationClasses[invariant],
      message: `${message} (invariant: ${invariant})`,
      timeNs,
      fingerprint: `${violationClasses[invariant]}/invariants/${invariant}`,
    })),
  };

  return {
    name: "invariants",
    check: ({ groups = [] }) => ({ ...result, details: { checks: { ...checks }, groups: groups.length } }),
  };
}
