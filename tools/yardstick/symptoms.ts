// Tells each published bug from any other violation, by what its report describes.
import type { Verdict } from "../../checker/index.js";
import type { StatusSample } from "../../cluster/index.js";
import { fieldOf, type FaultEvent } from "../../history/index.js";

/** What a run with a violation has left. */
export interface Evidence {
  readonly verdict: Pick<Verdict, "violations" | "errors">;
  /** The last event of each fault that began before the first violation. */
  readonly faults: readonly Pick<FaultEvent, "kind" | "spec" | "targets">[];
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

/** The members that were asked to defragment during a fault at a crash point. */
const defragmented = ({ faults }: Evidence): readonly string[] =>
  faults.flatMap(({ spec, targets }) => (fieldOf(spec, "operation") === "defragment" ? targets : []));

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
  description: "members have different data at one revision, before any fault during a defragmentation",
  isReproduced: (seen) => has(seen, /^replica divergence$/) && defragmented(seen).length === 0,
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

/** The watchers that show a violation of this class: the log of each one's node, and the change that it has missed. */
function watchers({ verdict, nodes }: Evidence, name: Verdict["violations"][number]["class"]) {
  return verdict.violations.flatMap((one) => {
    const rows = (one.class === name ? one.sideBySide?.rows : undefined) ?? [];
    const node = nodes.find((candidate) => rows.at(-1)?.label.split(/\W/).includes(candidate.name));
    return node === undefined ? [] : { log: node.log, missed: rows[0]?.cells.at(-1) };
  });
}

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
      const revision = missed?.text.includes("=") === false ? /\d+/.exec(missed.title ?? "")?.[0] : undefined;
      return revision !== undefined && new RegExp(`compact-revision":${revision}\\b`).test(log);
    }),
};

export const twoUpdates: Symptom = {
  description: "competing updates lose a write before the first fault",
  isReproduced: (seen) => has(seen, loss) && seen.faults.length === 0,
};

export const streamGone: Symptom = {
  description: 'after kills, the servers answer "stream not found" until the end',
  isReproduced: ({ verdict }) =>
    verdict.violations.some((one) => one.class === "unavailable" && one.sentence.includes("stream not found")),
};

export const lostWithMembers: Symptom = {
  description:
    "an acknowledged record is lost, or another takes its offset, within two faults of the removal of a server",
  isReproduced: (seen) =>
    has(seen, /^(?:lost write|duplicate offset)$/) &&
    seen.faults.slice(-2).some(({ kind }) => kind.startsWith("member-")),
};

export const epochBeforeLog: Symptom = {
  description:
    "a follower dies while it catches up, another server then truncates its log, and committed writes are lost",
  isReproduced: (seen) =>
    has(seen, loss) &&
    seen.faults.slice(-2).some(({ spec }) => fieldOf(spec, "starting") === true) &&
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
  faults.flatMap(({ spec, targets }) => (JSON.stringify(fieldOf(spec, "file") ?? "").includes(part) ? targets : []));

export const lostWithBlock: Symptom = {
  description: "acknowledged records are missing after damage to a `.blk` file, and no server has deleted a stream",
  isReproduced: (seen) =>
    has(seen, loss) && damagedIn(seen, ".blk").length > 0 && !logs(seen, /Detected orphaned stream/),
};

export const orphanedStream: Symptom = {
  description: "a server reports a corrupt snapshot and deletes a stream as orphaned; records or the service are lost",
  isReproduced: (seen) =>
    has(seen, /^(?:lost write|unavailable)$/) &&
    seen.nodes.some(({ log }) => /Snapshot corrupt[^]*Detected orphaned stream/.test(log)),
};
