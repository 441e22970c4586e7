// What the faults of a run did to the nodes' files, as a table of the report and as the possible cause of a violation.
import { seconds, type Checker, type Verdict, type Violation } from "../../checker/index.js";
import { plural } from "../../common/index.js";
import type { FaultEvent, FileChange, History, HistoryEvent } from "../../history/index.js";

/** What a fault has done, by the `what` of its evidence. `place` names the bytes and their file. */
const descriptions: Readonly<Record<FileChange["what"], (place: string) => string>> = {
  dropped: (place) => `had not synced its write of ${place}, and the cut dropped it`,
  torn: (place) => `had not synced a write, and the cut tore it: ${place} never reached the disk`,
  zeroed: (place) => `had not synced its write of ${place}, and the cut left zeroes in its place`,
  "sync-failed": (place) => `got an error from its sync of ${place}, and no later sync saved that`,
  "write-failed": (place) => `got an error from its write of ${place}`,
  short: (place) => `made a write that was cut short, at ${place}`,
  "name-lost": (place) => `had not synced the folder of ${place}, and ext4 had not saved that name yet`,
  "name-undone": (place) => `had not synced the folder of ${place}, and the cut took that name back`,
};
const ofNames =
  "POSIX allows that. It matters on file systems that do not commit names in order, such as btrfs, f2fs, or ext4 without a journal; ext4 with its journal mostly hides it.";
const maxNamed = 3;

const atStage = (events: readonly HistoryEvent[], wanted: FaultEvent["stage"] = "confirmed-on") =>
  events.filter((event) => event.type === "fault").filter(({ stage }) => stage === wanted);

function changesOf({ evidence, targets }: FaultEvent) {
  return targets.flatMap((node) => {
    const changes = evidence.nodes?.[node]?.files ?? [];
    return changes.map((change) => ({ ...change, text: `${node} ${describeChange(change)}` }));
  });
}

function describeChange({ file, what, offset, bytes }: FileChange): string {
  const isWholeFile = what === "name-undone" || bytes === 0;
  const place = isWholeFile ? file : `${plural(bytes, "byte")} at byte ${offset} of ${file}`;
  return descriptions[what](place);
}

/** Undefined if no fault has changed a file. The other checkers judge what came of the changes. */
export function fileChangesChecker(events: readonly HistoryEvent[]): Checker | undefined {
  const rows = atStage(events).flatMap((one) => changesOf(one).map(({ file, text }) => [one.fault, file, text]));
  const table = { title: "What the faults did to files", columns: ["fault", "file", "change"], rows };
  return rows.length === 0 ? undefined : { name: "file-changes", check: () => ({ valid: true, table }) };
}

/** The last fault at a file that fits the violation. Without operations, only the last two faults can fit. */
function suspectOf({ operations, writes = [], timeNs }: Violation, faults: readonly FaultEvent[], history: History) {
  const before = faults.filter(({ time }) => time <= (timeNs ?? -Infinity));
  const firstNs = [...operations, ...writes].reduce((minNs, at) => Math.min(minNs, history.callNs(at)), Infinity);
  const isAtPoint = ({ evidence, targets }: FaultEvent): boolean =>
    targets.some((node) => typeof evidence.nodes?.[node]?.crash_point === "string");
  const near = firstNs === Infinity ? before.slice(-2) : before.filter(({ time }) => time >= firstNs);
  return near.findLast((one) => isAtPoint(one) || changesOf(one).length > 0);
}

/** Adds to each violation the fault at a file that fits, and what that did. A broken connection that fits goes first. */
export function withFileCauses(verdict: Verdict, history: History): Verdict {
  const faults = atStage(history.others);
  const violations = verdict.violations.map((one) => {
    const suspect = one.brokenConnection === undefined ? suspectOf(one, faults, history) : undefined;
    if (suspect === undefined) return one;
    const changes = changesOf(suspect);
    const words = suspect.words ?? atStage(history.others, "requested").find((it) => it.fault === suspect.fault)?.words;
    const sentences = [
      `Possible cause: fault ${suspect.fault}, at ${seconds(suspect.time)}: ${words?.begins ?? suspect.kind}.`,
      ...changes.slice(0, maxNamed).map(({ text }) => `${text}.`),
      ...(changes.length > maxNamed ? [`The report lists all ${changes.length} changes.`] : []),
      ...(changes.some(({ what }) => what === "name-undone") ? [ofNames] : []),
    ];
    return { ...one, message: [one.message.replace(/\.?$/, "."), ...sentences].join(" ") };
  });
  return { ...verdict, violations };
}
