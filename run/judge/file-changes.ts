// Shows what the faults of a run did to the nodes' files. A power cut or a failed file call records which bytes of
// which file it took. The report gets a table of all these changes, and a violation gets the fault that probably caused
// it, as in "n1 had not synced its write of 42 bytes at byte 4096 of wal/1.log, and the cut dropped it".
import { seconds, type Checker, type Verdict, type Violation } from "../../checker/index.js";
import { plural } from "../../common/index.js";
import { timeOfStop, type FaultEvent, type FileChange, type History, type HistoryEvent } from "../../history/index.js";
import { withHint } from "./client-causes.js";

/** For each kind of change, the words that follow the node's name. `place` names the bytes and their file. */
const descriptions: Readonly<Record<FileChange["what"], (place: string, call: string) => string>> = {
  dropped: (place) => `had not synced its write of ${place}, and the cut dropped it`,
  torn: (place) => `had not synced a write, and the cut tore it: ${place} never reached the disk`,
  zeroed: (place) => `had not synced its write of ${place}, and the cut left zeroes in its place`,
  "sync-failed": (place) => `got an error from its sync of ${place}, and no later sync saved that`,
  "write-failed": (place) => `got an error from its write of ${place}`,
  short: (place) => `made a write that was cut short, at ${place}`,
  "call-failed": (place, call) => `got an error when it tried to ${call} ${place}`,
  "name-lost": (place) => `had not synced the folder of ${place}, and ext4 had not saved that name yet`,
  "name-undone": (place) => `had not synced the folder of ${place}, and the cut took that name back`,
};
const undoneNameAdvice =
  "POSIX allows that. It matters on file systems that do not commit names in order, such as btrfs, f2fs, or ext4 without a journal; ext4 with its journal mostly hides it.";
/** The message of a violation names at most this many changes. */
const maxNamedChanges = 3;

function faultEventsAt(events: readonly HistoryEvent[], stage: FaultEvent["stage"]): readonly FaultEvent[] {
  return events.filter((event) => event.type === "fault").filter((event) => event.stage === stage);
}

interface DescribedChange extends FileChange {
  /** A sentence that begins with the node's name, without its full stop. */
  readonly text: string;
}

function changesOf({ evidence, targets }: FaultEvent): readonly DescribedChange[] {
  return targets.flatMap((node) => {
    const changes = evidence.nodes?.[node]?.files ?? [];
    const [call = "use"] = evidence.nodes?.[node]?.crash_point?.split(" ") ?? [];
    return changes.map((change) => ({ ...change, text: `${node} ${describeChange(change, call)}` }));
  });
}

function describeChange({ file, what, offset, bytes }: FileChange, call: string): string {
  const isWholeFile = what === "name-undone" || bytes === 0;
  const place = isWholeFile ? file : `${plural(bytes, "byte")} at byte ${offset} of ${file}`;
  return descriptions[what](file === "." ? "its data directory" : place, call);
}

/**
 * A checker that only puts the table of changes into the verdict, or undefined if no fault has changed a file. It is
 * always valid, because the other checkers judge what came of the changes.
 */
export function fileChangesChecker(events: readonly HistoryEvent[]): Checker | undefined {
  const rows = faultEventsAt(events, "confirmed-on").flatMap((event) =>
    changesOf(event).map(({ file, text }) => [event.fault, file, text]),
  );
  if (rows.length === 0) return undefined;

  const table = { title: "What the faults did to files", columns: ["fault", "file", "change"], rows };
  return { name: "file-changes", check: () => ({ valid: true, table }) };
}

/**
 * The last fault in the violation's window that met a crash point or changed a file. Faults after the trial that fits
 * best are left out. A window without operations may reach back to the start, so only its last two faults count then.
 */
function suspectOf({ window, trial, operations }: Violation, faults: readonly FaultEvent[]): FaultEvent | undefined {
  if (window === undefined) return undefined;
  const earlier = faults.filter(
    ({ time, spec }) => time <= window.toNs && (spec.trial ?? 0) <= (trial?.trial ?? Infinity),
  );
  const fitting = earlier.filter(({ time }) => time >= window.fromNs);
  const candidates = operations.length === 0 ? fitting.slice(-2) : fitting;

  const hasMetCrashPoint = ({ evidence, targets }: FaultEvent): boolean =>
    targets.some((node) => typeof evidence.nodes?.[node]?.crash_point === "string");
  return candidates.findLast((fault) => hasMetCrashPoint(fault) || changesOf(fault).length > 0);
}

/** The sentences that name a fault as a possible cause, and say what it did to files. */
function describeCause(fault: FaultEvent, history: History): readonly string[] {
  const request = faultEventsAt(history.others, "requested").find((event) => event.fault === fault.fault);
  const description = (fault.words ?? request?.words)?.begins ?? fault.kind;
  const stopNs = timeOfStop(
    { targets: fault.targets, requestedNs: request?.time ?? fault.time, confirmedNs: fault.time },
    history.others.filter((event) => event.type === "node"),
  );
  const sentences = [`Possible cause: fault ${fault.fault}, at ${seconds(stopNs)}: ${description}.`];

  const changes = changesOf(fault);
  for (const { text } of changes.slice(0, maxNamedChanges)) sentences.push(`${text}.`);
  if (changes.length > maxNamedChanges) sentences.push(`The report lists all ${changes.length} changes.`);
  if (changes.some((change) => change.what === "name-undone")) sentences.push(undoneNameAdvice);
  return sentences;
}

/** Names in each violation the fault that probably caused it, unless a broken connection already explains it. */
export function withFileCauses(verdict: Verdict, history: History): Verdict {
  const faults = faultEventsAt(history.others, "confirmed-on");

  const violations = verdict.violations.map((violation) => {
    if (violation.brokenConnection !== undefined) return violation;
    const suspect = suspectOf(violation, faults);
    if (suspect === undefined) return violation;

    const withFullStop = violation.message.endsWith(".") ? violation.message : `${violation.message}.`;
    return withHint({ ...violation, message: withFullStop }, describeCause(suspect, history).join(" "));
  });
  return { ...verdict, violations };
}
