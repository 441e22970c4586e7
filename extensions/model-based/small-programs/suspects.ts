// Reads the wrong objects of a stored run: the calls that each has had, and the faults that came between them.
import { canLoop, prunedTrials, recordedCandidateOf, sequencesOf, type Find } from "../../../campaign/index.js";
import { firstOfEach } from "../../../checker/index.js";
import type { HistoryEvent, TimeNs } from "../../../history/index.js";
import { checkStep, conflictsAmong, survivesRestart, type Trial } from "../../../nemesis/index.js";
import { kindsOfDifference } from "../difference.js";
import { objectProblem, type JournalEntry, type ObjectProblem, type SentCall } from "../events.js";
import { restartFamilies, type Call, type DrawnRequest, type PlacedFault, type Suspect } from "./steps.js";

/** Each suspect takes its time, and so does each fault of a replay. So only the first suspects are tried, with their latest faults. */
const limits = { suspects: 3, restarts: 8, faultsOfRun: 3 };

export interface Suspects {
  /** The first one has the failure of the find. */
  readonly suspects: readonly Suspect[];
  /** One trial for each fault that they name. */
  readonly trials: readonly Trial[];
}

/** Null unless the failure of the find is a wrong answer whose calls can be drawn again. */
export function suspectsOf(find: Find, events: readonly HistoryEvent[]): Suspects | null {
  const problems = objectProblem
    .in(events)
    .filter(({ detail }) => detail.kind === "wrong answer" && detail.journal.every(({ draw }) => draw !== undefined));
  const ofFind = problems.find(({ detail }) => detail.journal.length > 0 && isFailureOf(find, detail));
  if (ofFind === undefined) return null;

  // One frequent bug must not hide the others, but its own wrong answers mostly look alike.
  const lookOf = ({ model, function: name, seen, expected, during }: ObjectProblem): string =>
    [model, name, ...(during === undefined ? kindsOfDifference(seen, expected) : ["during", during.function])].join();
  const chosen = firstOfEach([ofFind, ...problems], ({ detail }) => lookOf(detail));

  const exitsNs = events.flatMap((event) => (event.type === "node" && event.what === "exited" ? event.time : []));
  const trials = new Map<string, Trial>();
  const suspects = chosen.slice(0, limits.suspects).map(({ detail: problem, time: answeredNs }) => {
    const earlierExitsNs = exitsNs.filter((exitNs) => exitNs < answeredNs);
    const entries = entriesToReplay(problem.journal);
    const explanations = [...restartsAmong(entries, find, earlierExitsNs), faultsOfRunAmong(entries, find)];
    for (const { trial } of explanations.flat()) trials.set(trial.family, trial);

    return {
      model: problem.model,
      calls: callsOf(entries),
      unanswered: entries.flatMap(({ outcome }, index) => (outcome === "ok" ? [] : index)),
      differences: kindsOfDifference(problem.seen, problem.expected),
      explanations: explanations.filter(({ length }) => length > 0).map((faults) => faults.map(({ placed }) => placed)),
    };
  });
  return { suspects, trials: [...trials.values()] };
}

const isFailureOf = ({ violation }: Find, problem: ObjectProblem): boolean =>
  violation?.class === problem.kind &&
  violation.window?.fromNs === problem.well_ns &&
  violation.fingerprint.endsWith(`/${problem.model}.${problem.function}`);

/** The calls that may have taken effect. One that was repeated until it had an answer, or through each node, comes once. */
function entriesToReplay(journal: readonly JournalEntry[]): readonly JournalEntry[] {
  const effective = journal.filter(({ outcome }) => outcome !== "fail");
  return firstOfEach(effective.toReversed(), ({ draw }) => `${draw?.unique} ${draw?.audit_index}`).toReversed();
}

const requestOf = ({ function: name, input, draw }: SentCall): DrawnRequest => ({
  function: name,
  input,
  ...(draw !== undefined && { draw }),
});

/** Overlaps make a replay costly, so only the latest write that had one keeps it. */
function callsOf(entries: readonly JournalEntry[]): readonly Call[] {
  const overlapped = entries.findLast((entry) => entry.overlapping_reads !== undefined);

  return entries.map((entry) => {
    const read = entry === overlapped ? entry.overlapping_reads?.[0] : undefined;
    return { ...requestOf(entry), node: entry.node, ...(read !== undefined && { overlapping_read: requestOf(read) }) };
  });
}

interface FaultAmongCalls {
  readonly trial: Trial;
  readonly placed: PlacedFault;
}

function placed(trial: Trial, entries: readonly JournalEntry[], fromNs: TimeNs, toNs = fromNs): FaultAmongCalls {
  const countBefore = (timeNs: TimeNs): number => entries.filter((entry) => entry.time_ns < timeNs).length;
  // The last call may have begun before the fault, and still have been answered after it.
  const before = Math.min(countBefore(fromNs), entries.length - 1);
  return {
    trial,
    placed: { fault: trial.family, calls_before: before, calls_during: countBefore(toNs) - countBefore(fromNs) },
  };
}

/** For each plain way to restart all nodes, a restart wherever some node has ended. */
function restartsAmong(
  entries: readonly JournalEntry[],
  { limits: cluster, injected }: Find,
  exitsNs: readonly TimeNs[],
): readonly (readonly FaultAmongCalls[])[] {
  if (exitsNs.length === 0) return [];

  const hasOrderlyStop = injected.some(({ fault }) => cluster.kinds.get(fault.kind)?.sendsStopSignal?.(fault) === true);
  const hasPowerCut = injected.some(({ fault }) =>
    cluster.kinds.get(fault.kind)?.countsAs?.(fault).includes("power-cut"),
  );
  const kinds = [
    "kill" as const,
    ...(hasOrderlyStop ? ["terminate" as const] : []),
    ...(hasPowerCut ? ["power-cut" as const] : []),
  ];

  return kinds.map((kind) => {
    const nodes = cluster.groups.flatMap(({ members }) => members);
    const step = { kind, for_ms: 1, target: { by: "name", nodes } } as const;
    const isRefused = [...checkStep(step, cluster), ...conflictsAmong([step], cluster)].length > 0;
    if (isRefused || !survivesRestart(cluster.system, kind)) return [];

    const trial = { family: restartFamilies[kind], sequences: [{ steps: [step] }] };
    const restarts = exitsNs.map((exitNs) => placed(trial, entries, exitNs));
    return firstOfEach(restarts, (restart) => restart.placed.calls_before).slice(-limits.restarts);
  });
}

/** The latest sequences of the run's own faults, as far as one cluster can have them again and again. */
function faultsOfRunAmong(entries: readonly JournalEntry[], find: Find): readonly FaultAmongCalls[] {
  const lastCallNs = entries.at(-1)?.time_ns ?? 0;
  const sequences = sequencesOf(find.injected.filter(({ fault }) => fault.background !== true))
    .filter((injected) => injected.some(({ startNs }) => startNs < lastCallNs))
    .filter((injected) => canLoop(find, { ...recordedCandidateOf(find), injected }));

  return sequences.slice(-limits.faultsOfRun).flatMap((injected) => {
    const kept = prunedTrials(find, injected, false)[0]?.sequences ?? [];
    if (kept.length === 0) return [];

    const trial = { family: `fault-${injected[0]?.index}-of-run`, may_miss: true, sequences: kept };
    const fromNs = Math.min(...injected.map(({ startNs }) => startNs));
    return placed(trial, entries, fromNs, Math.max(...injected.map(({ healNs, endNs }) => healNs ?? endNs)));
  });
}
