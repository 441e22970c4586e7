// Tells each published bug from any other violation, by what its report describes.
//
// A run of a hunt has several workloads, and sooner or later every kind of fault. So a symptom of a hunted bug never
// asks what the whole run lacks. "No server has died" is a claim about the trial of the violation and the one before
// it (`recentFaults`), and a stale read may stand beside whatever the other workloads make of the same stale answers.
import type { Verdict } from "../../checker/index.js";
import { callErrors, type StatusSample } from "../../cluster/index.js";
import { type FaultEvent } from "../../history/index.js";
import { faultOfKind } from "../../nemesis/index.js";

/** The last event of a fault, with the time at which the fault began. */
type SeenFault = Pick<FaultEvent, "kind" | "spec" | "targets" | "time"> & { readonly beganNs: number };

/** What a run with a violation has left. */
export interface Evidence {
  readonly verdict: Pick<Verdict, "violations" | "errors">;
  /** The faults that began before the first violation. */
  readonly faults: readonly SeenFault[];
  /** The same for a later violation, since a run may go on after its first. Default: `faults`. */
  faultsBefore?(timeNs: number): Evidence["faults"];
  /** Each leader that was replaced, its group, and when Minos saw its successor. */
  readonly replaced: readonly { readonly node: string; readonly group: number; readonly timeNs: number }[];
  /** The node of each operation, by its index. */
  readonly askedNodes: readonly (string | null)[];
  /** The indexes of the operations between whose requests a late request of an earlier one arrived. Default: none. */
  readonly interrupted?: readonly number[];
  readonly nodes: readonly {
    readonly name: string;
    readonly log: string;
    readonly samples: readonly Pick<StatusSample, "status" | "time_ns">[];
  }[];
}

export interface Symptom {
  readonly description: string;
  isReproduced(evidence: Evidence): boolean;
}

const has = ({ verdict }: Evidence, classes: RegExp): boolean =>
  verdict.violations.some((one) => classes.test(one.class));
/** What clients do next decides as which class a loss shows. */
const loss = /^(?:lost write|stale read|dirty read|forked CAS|incompatible orders|lost update|G.*)$/;
const logs = ({ nodes }: Evidence, line: RegExp): boolean => nodes.some(({ log }) => line.test(log));

/** The faults of the last trial before the first violation and of the trial before it, or all if there are no trials. */
function recentFaults({ faults }: Evidence): readonly SeenFault[] {
  const trialOf = ({ spec }: SeenFault): number => spec.trial ?? 0;
  const lastTrial = Math.max(...faults.map(trialOf));
  return faults.filter((fault) => trialOf(fault) >= lastTrial - 1);
}

/**
 * The members that were asked to defragment during a fault at a crash point. If replicas differ, all faults up to that
 * moment count, because another bug may have shown long before.
 */
function defragmented(seen: Evidence): readonly string[] {
  const divergedNs = seen.verdict.violations.find((violation) => violation.class === "replica divergence")?.timeNs;
  const faults = divergedNs == null ? seen.faults : (seen.faultsBefore?.(divergedNs) ?? seen.faults);
  return faults.flatMap((event) =>
    faultOfKind(event, "crash-point")?.operation === "defragment" ? event.targets : [],
  );
}

type Node = Evidence["nodes"][number];
const atOnceNs = 20e6;

/** In at least 8 of its last 20 statuses, the member has a higher revision than the other one at that moment. Milestones hide that in many. */
function isAhead({ samples }: Node, other: Node): boolean {
  const revisionIn = (sample?: Node["samples"][number]): number => sample?.status?.groups[0]?.decidedIndex ?? NaN;
  const atTimeOf = (timeNs: number) => other.samples.findLast(({ time_ns }) => Math.abs(time_ns - timeNs) < atOnceNs);
  return samples.slice(-20).filter((one) => revisionIn(one) > revisionIn(atTimeOf(one.time_ns))).length >= 8;
}

// A later cas can make up for one skipped revision, so the last revisions do not tell.
export const skippedWrite: Symptom = {
  description:
    "members have different data at one revision, before any fault during a defragmentation, and none has restarted below its own compaction",
  isReproduced: (seen) =>
    has(seen, /^replica divergence$/) && defragmented(seen).length === 0 && !revisionCompactedAway.isReproduced(seen),
};

export const appliedTwice: Symptom = {
  description:
    "members differ, and one that had a fault during a defragmentation stays at a higher revision than another",
  isReproduced(seen) {
    const targets = seen.nodes.filter(({ name }) => defragmented(seen).includes(name));
    return has(seen, /^replica divergence$/) && targets.some((one) => seen.nodes.some((other) => isAhead(one, other)));
  },
};

export const answerBeforeLog: Symptom = {
  description: "the only member loses an acknowledged write, and had no fault during a defragmentation",
  isReproduced: (seen) => seen.nodes.length === 1 && has(seen, loss) && defragmented(seen).length === 0,
};

/**
 * The watchers that show a violation of this class: the log of each one's node, the change that it has missed, and what
 * it has received instead.
 */
function watchers({ verdict, nodes }: Evidence, name: Verdict["violations"][number]["class"]) {
  return verdict.violations.flatMap((one) => {
    const rows = (one.class === name ? one.sideBySide?.rows : undefined) ?? [];
    const node = nodes.find((candidate) => rows.at(-1)?.label.split(/\W/).includes(candidate.name));
    return node === undefined ? [] : { log: node.log, missed: rows[0]?.cells.at(-1), next: rows.at(-1)?.cells.at(-1) };
  });
}

/** The revision in the title of a cell of a watcher's picture, or NaN. */
const revisionOf = (cell?: { readonly title?: string } | null): number => Number(/\d+/.exec(cell?.title ?? "")?.[0]);

export const replayAfterSnapshot: Symptom = {
  description: "a watcher goes back in time, on a member that has got a snapshot",
  isReproduced: (seen) => watchers(seen, "watch goes back").some(({ log }) => log.includes('"applied snapshot"')),
};

export const revisionCompactedAway: Symptom = {
  description: "a member restarts below the revision of its own compaction, and revisions then fall or differ",
  isReproduced: (seen) =>
    has(seen, /^(?:revision conflict|revision falls|duplicated write|replica divergence)$/) &&
    logs(seen, /compaction encountered error.*future revision/),
};

export const deleteCompactedAway: Symptom = {
  description: "a watcher misses a delete, and its member has compacted at exactly that revision",
  isReproduced: (seen) =>
    watchers(seen, "missed event").some(({ log, missed }) => {
      // The cell of a put shows `key = value`, and its title has the revision.
      const isDelete = missed?.text.includes("=") === false;
      return isDelete && compactionsIn(log).includes(revisionOf(missed));
    }),
};

/** The revisions at which a member of etcd has compacted. */
const compactionsIn = (log: string): readonly number[] =>
  [...log.matchAll(/(?:"compact-revision"|"compact tree index","revision"):(\d+)/g)].map(([, revision]) =>
    Number(revision),
  );

export const compactionSkippedSilently: Symptom = {
  description:
    "a watcher jumps without an error from below a revision at which its member has compacted to that revision or beyond, and the first change that it misses is no delete at a compacted revision",
  isReproduced: (seen) =>
    !deleteCompactedAway.isReproduced(seen) &&
    watchers(seen, "missed event").some(({ log, missed, next }) =>
      compactionsIn(log).some((revision) => revisionOf(missed) < revision && revision <= revisionOf(next)),
    ),
};

export const endedByLateRequest: Symptom = {
  description:
    "a transaction is torn, lost, or read although it did not commit, and a late request arrived in the middle of it",
  isReproduced: ({ verdict, interrupted = [] }) =>
    verdict.violations.some(
      (violation) =>
        ["torn transaction", "lost write", "read of a failed write"].includes(violation.class) &&
        violation.operations.some((index) => interrupted.includes(index)),
    ),
};

export const twoUpdates: Symptom = {
  description: "competing updates lose a write before the first fault",
  isReproduced: (seen) => has(seen, loss) && seen.faults.length === 0,
};

export const streamGone: Symptom = {
  description: 'after kills, the servers answer "stream not found" until the end',
  isReproduced: ({ verdict }) =>
    verdict.violations.some(
      (violation) => violation.class === "unavailable" && violation.message.includes("stream not found"),
    ),
};

export const epochBeforeLog: Symptom = {
  description:
    "a follower dies while it catches up, another server then truncates its log, and committed writes are lost",
  isReproduced: (seen) =>
    has(seen, loss) &&
    seen.faults.slice(-2).some((event) => faultOfKind(event, "crash-point")?.starting === true) &&
    logs(seen, /Truncating log to get in sync/),
};

export const leadTakenBack: Symptom = {
  description:
    "a primary returns after its lease, and its healthy successor loses the lock; commits are lost, or no standby can follow",
  isReproduced(seen) {
    const absence = seen.faults.findLast(({ kind }) => ["pause", "partition", "late-answers"].includes(kind));
    // The first link of such a cut begins at the leader.
    const away = absence?.targets[0]?.split(">")[0];
    const others = seen.nodes.filter(({ name }) => away !== undefined && name !== away);
    const isDeposed = logs({ ...seen, nodes: others }, /demoting self because I do not have the lock/);
    return isDeposed && (has(seen, loss) || has(seen, /^unavailable$/));
  },
};

/** The nodes on which a file of such a pattern was damaged. */
const damagedIn = ({ faults }: Evidence, part: string): readonly string[] =>
  faults.flatMap((event) => {
    const file = faultOfKind(event, "damage-file")?.file ?? "";
    return JSON.stringify(file).includes(part) ? event.targets : [];
  });

export const lostWithBlock: Symptom = {
  description: "acknowledged records are missing after damage to a `.blk` file, and no server has deleted a stream",
  isReproduced: (seen) =>
    has(seen, loss) && damagedIn(seen, ".blk").length > 0 && !logs(seen, /Detected orphaned stream/),
};

type Violation = Verdict["violations"][number];

/** A replaced leader does its harm within this time. Minos may see its successor a moment after the harm. */
const afterChangeNs = { min: -2e9, max: 15e9 };

/** The leaders that were replaced shortly before a violation. */
const replacedBefore = ({ replaced }: Evidence, { timeNs }: Violation): readonly string[] =>
  replaced.flatMap((one) => {
    const sinceNs = (timeNs ?? NaN) - one.timeNs;
    return sinceNs >= afterChangeNs.min && sinceNs <= afterChangeNs.max ? one.node : [];
  });

/** Whether a fault of such a kind affected the node, or one of its links, shortly before a violation. */
const hadFault = (seen: Evidence, kinds: RegExp, node: string, { timeNs }: Violation): boolean =>
  (seen.faultsBefore?.(timeNs ?? NaN) ?? seen.faults).some(
    ({ kind, targets, time }) =>
      kinds.test(kind) &&
      targets.some((target) => target.split(">").includes(node)) &&
      time >= (timeNs ?? NaN) - afterChangeNs.max,
  );

/** The classes that an old answer cannot explain, in any workload: only a replica that has lost data shows them. */
const lastingDamage =
  /^(?:lost write|forked CAS|resurrected write|dirty read|replica divergence|incompatible orders|revision conflict|duplicate .*)$/;

/** The stale reads of a run in which nothing is lost. */
const onlyStaleReads = (seen: Evidence): readonly Violation[] =>
  has(seen, lastingDamage) ? [] : seen.verdict.violations.filter((violation) => violation.class === "stale read");

/** The node that gave the wrong answer. A read that is not in the history is known only by its sentence. */
const readerOf = ({ askedNodes }: Evidence, { culprit, message }: Violation): string | undefined =>
  culprit === undefined ? /^\w+/.exec(message)?.[0] : (askedNodes[culprit] ?? undefined);

export const readConfirmedLate: Symptom = {
  description:
    "a read is stale and nothing is lost; a leader that stood still or had faulty links was just replaced, and a member has repeated a request for a read index",
  isReproduced: (seen) =>
    logs(seen, /waiting for ReadIndex response took too long, retrying/) &&
    onlyStaleReads(seen).some((one) =>
      replacedBefore(seen, one).some((node) =>
        hadFault(seen, /pause|slow-call|partition|latency|late-answers/, node, one),
      ),
    ),
};

export const readAtCutOffLeader: Symptom = {
  description: "a leader with faulty links has just been replaced and answers with a stale value, and nothing is lost",
  isReproduced: (seen) =>
    onlyStaleReads(seen).some((one) =>
      replacedBefore(seen, one).some(
        (node) => node === readerOf(seen, one) && hadFault(seen, /partition|latency|late-answers/, node, one),
      ),
    ),
};

export const writeAtCutOffLeader: Symptom = {
  description:
    "a write is lost, and one of the operations that show it went to a leader with faulty links that has just been replaced",
  isReproduced: (seen) =>
    seen.verdict.violations.some(
      (violation) =>
        ["lost write", "forked CAS"].includes(violation.class) &&
        replacedBefore(seen, violation).some(
          (node) =>
            violation.operations.some((index) => seen.askedNodes[index] === node) &&
            hadFault(seen, /partition|latency|late-answers/, node, violation),
        ),
    ),
};

const hasDamage = (seen: Evidence): boolean =>
  has(seen, loss) || has(seen, /^(?:replica divergence|duplicate id|duplicate offset)$/);

/** Whether some server has caught up to this transaction, or to a later one of the same epoch. */
function hasEpochReached(zxid: bigint, all: readonly Node[]): boolean {
  const ends = all.flatMap(({ log }) => [...log.matchAll(/Getting a diff from the leader (0x\w+)/g)]);
  return ends.some(([, end = "0"]) => BigInt(end) >= zxid && BigInt(end) >> 32n === zxid >> 32n);
}

/**
 * A zxid has the epoch in its upper half. A follower that has just joined expects 0x1, and each epoch begins at 1.
 * A jump to a new epoch is a gap only if the old one went on, as the end of another server's catch-up shows.
 */
function hasGap({ log }: Node, all: readonly Node[]): boolean {
  return [...log.matchAll(/Got zxid (0x\w+) expected (0x\w+)/g)].some(([, got = "0", expected = "0"]) => {
    const zxid = BigInt(got);
    const next = BigInt(expected);
    return next >> 32n > 0n && zxid > next && (BigInt.asUintN(32, zxid) > 1n || hasEpochReached(next, all));
  });
}

/** A follower whose log ends within its leader's gap is cut back to the start of the gap, and goes on behind it. */
const isCutBackToGap = ({ log }: Node): boolean =>
  [
    ...log.matchAll(/Truncating log to get in sync with the leader (0x\w+)(?:(?!Getting a )[^])*?Got zxid (0x\w+)/g),
  ].some(([, last = "0", got = "0"]) => BigInt(got) > BigInt(last) + 1n && BigInt(got) >> 32n === BigInt(last) >> 32n);

const truncationFromMemory =
  /peerLastZxid=(0x\w+)\n.*Using committedLog.*\n(?:.*\n){0,2}?.*Sending TRUNC zxid=(0x\w+)/g;

/**
 * A leader whose log in memory lacks a whole epoch cuts a follower back to before that epoch. That is wrong if the
 * follower's last transaction was committed, as the end of another server's catch-up shows.
 */
function lacksEpochInMemory({ log }: Node, all: readonly Node[]): boolean {
  return [...log.matchAll(truncationFromMemory)].some(([, ofFollower = "0", kept = "0"]) => {
    const last = BigInt(ofFollower);
    return BigInt(kept) >> 32n < last >> 32n && hasEpochReached(last, all);
  });
}

export const gapPassedOn: Symptom = {
  description:
    "a server gets transactions with a gap from its leader, and committed writes are missing; in the last two trials, no file call has failed and no power was cut",
  isReproduced: (seen) =>
    hasDamage(seen) &&
    seen.nodes.some(
      (node) => hasGap(node, seen.nodes) || isCutBackToGap(node) || lacksEpochInMemory(node, seen.nodes),
    ) &&
    // ZOOKEEPER-4882 leaves a gap too, after a failed write.
    !hadDiskFailure(seen),
};

/** Whether a file call has failed or the power was cut in the recent faults. */
const hadDiskFailure = (seen: Evidence): boolean =>
  recentFaults(seen).some(
    (event) =>
      event.kind === "power-cut" ||
      faultOfKind(event, "crash-point")?.power_cut === true ||
      callErrors.some((how) => how === faultOfKind(event, "crash-point")?.how),
  );

/** Minos sees the successor of a leader at most this long after the followers have given that leader up. */
const successorSeenWithinNs = 2e9;

/** Whether the node had a slow file call while another node was replaced as the leader. */
const wasSlowInElection = ({ faults, replaced }: Evidence, { name }: Node): boolean =>
  faults
    .filter(({ kind, targets }) => kind === "slow-call" && targets.includes(name))
    .some(({ beganNs, time: endedNs }) =>
      replaced.some(
        ({ node, timeNs }) => node !== name && timeNs >= beganNs && timeNs <= endedNs + successorSeenWithinNs,
      ),
    );

/** ZooKeeper notices a transaction that is out of order when it appends to its log, or when it reads the log again. */
const outOfOrder = /Current zxid \S+ is <= |\(highestZxid\) > /;

export const loggedAfterLeaving: Symptom = {
  description:
    "servers hold different data or lose committed writes; a follower had a slow file call while its leader was replaced, or its log has transactions out of order; and in the last two trials, no file call has failed and no power was cut",
  isReproduced: (seen) =>
    hasDamage(seen) &&
    seen.nodes.some((node) => wasSlowInElection(seen, node) || outOfOrder.test(node.log)) &&
    !hadDiskFailure(seen),
};

export const deleteLostInRestart: Symptom = {
  description:
    "a watcher misses a delete at the compacted revision, on a member that has rebuilt its index after a compaction",
  isReproduced: (seen) =>
    deleteCompactedAway.isReproduced({
      ...seen,
      nodes: seen.nodes.filter(({ log }) => /restored last compact revision|resume scheduled compaction/.test(log)),
    }),
};

export const revokedByOldLeader: Symptom = {
  description: "a renewed lease ends early, just after a leader was replaced during a slow file call",
  isReproduced: (seen) =>
    seen.verdict.violations.some(
      (one) =>
        one.class === "lease ended early" &&
        replacedBefore(seen, one).some((node) => hadFault(seen, /^slow-call$/, node, one)),
    ),
};

export const eventBeforeStart: Symptom = {
  description: "a watcher gets an event from before its start, on a member that has got a snapshot",
  isReproduced: (seen) => watchers(seen, "early event").some(({ log }) => log.includes('"applied snapshot"')),
};

/** NATS has other bugs, and documented losses, that need the death of a server. */
const hadDeath = (seen: Evidence): boolean =>
  recentFaults(seen).some(({ kind }) => /kill|crash-point|power-cut|member-/.test(kind));
const acknowledgedLoss = /^(?:lost write|forked CAS|duplicate id|duplicate offset|revision conflict)$/;

/** The most changes of the leader that one group has had since the recent faults began. */
function recentChangesOfLeader(seen: Evidence): number {
  const sinceNs = Math.min(...recentFaults(seen).map(({ beganNs }) => beganNs));
  const recent = seen.replaced.filter(({ timeNs }) => timeNs >= sinceNs);
  return Math.max(0, ...[...Map.groupBy(recent, ({ group }) => group).values()].map(({ length }) => length));
}

export const committedTruncated: Symptom = {
  description:
    "an acknowledged write is lost; in the last two trials, the leader of one group has changed at least three times, and no server has died",
  isReproduced: (seen) => has(seen, acknowledgedLoss) && recentChangesOfLeader(seen) >= 3 && !hadDeath(seen),
};

export const partialCatchUp: Symptom = {
  description:
    'after the catch-up of a stream, a server logs "last sequence mismatch", and its replica differs, though no acknowledged write is lost and no server has died in the last two trials',
  isReproduced: (seen) =>
    has(seen, /^(?:replica divergence|stale read|missed event)$/) &&
    !has(seen, acknowledgedLoss) &&
    logs(seen, /Catchup for stream .* complete/) &&
    logs(seen, /Error applying entries .*: last sequence mismatch/) &&
    !hadDeath(seen),
};

export const lockTakenBack: Symptom = {
  description:
    "a primary whose Patroni stood still takes the lock again after another node was promoted; commits are lost, or no standby can follow",
  isReproduced: (seen) =>
    (hasDamage(seen) || has(seen, /^unavailable$/)) &&
    seen.nodes.some(
      ({ name, log }) =>
        // Patroni logs this only if its PostgreSQL is a primary already.
        log.includes("acquired session lock as a leader") &&
        seen.faults.some(({ kind, targets }) => kind.startsWith("pause") && targets.includes(name)) &&
        seen.nodes.some((other) => other.name !== name && other.log.includes("promoted self to leader")),
    ),
};
