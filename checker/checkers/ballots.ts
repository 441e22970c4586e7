// Checks the rules that consensus protocols have for ballots (Raft calls them terms), in the statuses that the nodes
// report. A broken rule is a bug even if no client has got a wrong answer yet.
//
// - With its ballot, a node promises to reject older leaders. So its ballot never decreases, even across restarts.
// - A node never returns to a ballot that it has left. This rule covers ballots that are not numbers.
// - A restarted node does not lead under its old ballot, because it may have forgotten what it proposed.
// - At most one node of a group leads under a ballot.
import { seconds, secondsOf } from "../explain/moments.js";
import type { StatusSample } from "../common/judge-input.js";
import { resultOf, systemViolation, type CheckerResult, type Violation } from "../common/verdict.js";

/** One node's status for one group. */
interface BallotSample {
  readonly timeNs: number;
  readonly node: string;
  readonly group: number;
  readonly ballot: string;
}

/** Takes samples in time order. Reports at most one violation of each rule per group. */
export function checkBallots(statuses: readonly StatusSample[]): CheckerResult {
  const rules = new BallotRules();
  let samples = 0;

  for (const { timeNs, node, incarnation, groups } of statuses) {
    for (const { group, leader = null, leads, ballot = "" } of groups) {
      // A node that knows no leader may not have joined its group yet, so its ballot is not judged.
      if (ballot === "" || leader === null) continue;
      samples += 1;

      const sample = { timeNs, node, group, ballot };
      rules.checkPromiseIsKept(sample);
      if (leads === true && incarnation !== undefined) rules.checkLeaderWasNotRestarted(sample, incarnation);
      // The leader of a ballot is taken only from that leader's own status. A follower may already report a new ballot
      // while it still names the old leader.
      if (leader === node) rules.checkLeaderIsUnique(sample);
    }
  }
  return resultOf("ballots", rules.violations, { samples, reigns: rules.ballotsWithLeader });
}

/**
 * The number with which a ballot such as "7" or "7.n2" begins. NaN if it has none, so that no comparison with it holds.
 */
const roundOf = (ballot: string): number => Number(/^\d+/.exec(ballot)?.[0]);

class BallotRules {
  /** By group and node: the present ballot, and all earlier ones. */
  readonly #promises = new Map<string, { current: string; readonly abandoned: Set<string> }>();
  /** By group, ballot and node: the process that was first seen to lead. */
  readonly #leadingProcesses = new Map<string, { readonly incarnation: number | string; readonly timeNs: number }>();
  /** By group and ballot: the node that was first seen to lead. */
  readonly #leaders = new Map<string, { readonly node: string; readonly timeNs: number }>();
  /** By rule and group: the first violation. */
  readonly #violations = new Map<string, Violation>();

  get violations(): readonly Violation[] {
    return [...this.#violations.values()];
  }

  get ballotsWithLeader(): number {
    return this.#leaders.size;
  }

  checkPromiseIsKept(sample: BallotSample): void {
    const { timeNs, node, group, ballot } = sample;
    const promise = this.#promises.getOrInsertComputed(`${group} ${node}`, () => ({
      current: ballot,
      abandoned: new Set<string>(),
    }));
    const previous = promise.current;
    if (previous === ballot) return;

    promise.abandoned.add(previous);
    promise.current = ballot;
    if (roundOf(ballot) < roundOf(previous) || promise.abandoned.has(ballot)) {
      const message = `In group ${group}, node ${node} went from ballot ${previous} to ${ballot} (seen at ${seconds(timeNs)}): it broke its promise.`;
      this.#report("ballot fell", sample, message);
    }
  }

  checkLeaderWasNotRestarted(sample: BallotSample, incarnation: number | string): void {
    const { timeNs, node, group, ballot } = sample;
    // An incarnation identifies one start of a node. It is either the node's own count of its starts (a number), or a
    // name for the process that Minos observed (a string). The two kinds always differ, which would look like a
    // restart. So the type is part of `id`, and only incarnations of the same kind are compared.
    const id = `${group} ${ballot} ${node} ${typeof incarnation}`;
    const first = this.#leadingProcesses.getOrInsertComputed(id, () => ({ incarnation, timeNs }));
    if (first.incarnation === incarnation) return;

    const [before = "", now = ""] = secondsOf(first.timeNs, timeNs);
    const message = `In group ${group}, node ${node} led under ballot ${ballot} (at ${before}), was restarted, and led on under it (seen at ${now}): two logs of one ballot may exist.`;
    this.#report("led on after a restart", sample, message);
  }

  checkLeaderIsUnique(sample: BallotSample): void {
    const { timeNs, node, group, ballot } = sample;
    const first = this.#leaders.getOrInsertComputed(`${group} ${ballot}`, () => ({ node, timeNs }));
    if (first.node === node) return;

    const [before = "", now = ""] = secondsOf(first.timeNs, timeNs);
    const message = `In group ${group}, nodes ${first.node} (at ${before}) and ${node} (at ${now}) both led under ballot ${ballot}.`;
    this.#report("two leaders", sample, message);
  }

  #report(rule: string, { group, timeNs }: BallotSample, message: string): void {
    const id = `${rule} ${group}`;
    if (this.#violations.has(id)) return;
    this.#violations.set(id, systemViolation("replica divergence", "ballots", rule, timeNs, message));
  }
}
