// Checks that no two candidates believe at the same time that they lead.
//
// An answer only says what a candidate believed at some moment between the call and the return. But two yeses of one
// tenure say that it led all the time between them (tenures.ts). So a yes of another candidate that lies wholly in
// between proves an *overlap*, however slow the answers were, and without any clock but that of Minos:
//
//   candidate 0    |-- 1 --|                 |-- 1 --|
//   candidate 2                |-- 4 --|
//
// An overlap is a violation unless the old leader has an excuse (excuses.ts). Only a *handover*, in which the lead
// passes from one candidate to another, can cause an overlap. So a history without one has tested nothing.
import { countWhile, plural } from "../../../common/index.js";
import { itemAt, some, type History, type JsonValue, type TimeNs } from "../../../history/index.js";
import {
  firstRefused,
  packedRunOf,
  show,
  unknownReason,
  validityOf,
  withModel,
  type Checker,
  type Finding,
  type Result,
  type UnknownReason,
} from "../../../checker/index.js";
import { covers, excusesOf, type Excuse } from "./excuses.js";
import { isYes, leadsFunction, leaseNsOf, tenuresIn, validateElectionOperation } from "./tenures.js";
import type { Tenure, Yes } from "./tenures.js";
import { noHandoverCause, slowLeaderCause } from "../causes.js";

/** The proof of an overlap: the yes `between` of one tenure lies between the yeses `before` and `after` of another. */
interface Witness {
  readonly before: Yes;
  readonly between: Yes;
  readonly after: Yes;
}

/** Two tenures that overlap. */
interface Overlap {
  readonly older: Tenure;
  readonly newer: Tenure;
  /** In the order of time. There is at least one. */
  readonly witnesses: readonly Witness[];
}

const maxViolations = 5;
/** The evidence of starvation is recorded a moment late, so a check of a growing history ignores its latest part. */
const evidenceDelayNs = 3e9;

const lastOf = ({ yeses }: Tenure): Yes => itemAt(yeses, yeses.length - 1);

/** One witness for each yes of `inner` that lies wholly between two yeses of `outer`. */
function witnessesOf(inner: Tenure, { yeses }: Tenure): Witness[] {
  return inner.yeses.flatMap((between) => {
    const returnedBefore = countWhile(yeses.length, (index) => itemAt(yeses, index).returnNs < between.callNs);
    const calledByThen = countWhile(yeses.length, (index) => itemAt(yeses, index).callNs <= between.returnNs);
    const before = yeses[returnedBefore - 1];
    const after = yeses[calledByThen];
    return before === undefined || after === undefined ? [] : [{ before, between, after }];
  });
}

function overlapsAmong(tenures: readonly Tenure[]): readonly Overlap[] {
  const overlaps: Overlap[] = [];
  /** The earlier tenures that had not ended when the current one began. */
  let ongoing: Tenure[] = [];

  for (const newer of tenures) {
    ongoing = ongoing.filter((older) => lastOf(older).returnNs > newer.first.callNs);
    for (const older of ongoing) {
      const witnesses = [...witnessesOf(newer, older), ...witnessesOf(older, newer)];
      witnesses.sort((one, other) => one.between.callNs - other.between.callNs);
      if (witnesses.length > 0) overlaps.push({ older, newer, witnesses });
    }
    ongoing.push(newer);
  }
  return overlaps;
}

/** Gives all that may excuse the candidate of a tenure, at any time. */
type ExcusesOf = (tenure: Tenure) => readonly Excuse[];

/** Finds the old leader's excuse for an overlap at a time. A measured excuse goes before a guess. */
function excuseAt(timeNs: TimeNs, { older, newer }: Overlap, allOf: ExcusesOf): Excuse | undefined {
  const currentOf: ExcusesOf = (tenure) => allOf(tenure).filter((excuse) => covers(excuse, timeNs, tenure));
  // A candidate that is elected, and then stands still for a whole lease, is the old leader although it says yes last.
  const hidesElection = ({ keptRunning, fromNs, untilNs }: Excuse): boolean =>
    keptRunning !== true && fromNs < newer.first.returnNs && untilNs - fromNs >= leaseNsOf(newer.first);
  // So is one that has led on through a question that failed.
  const excusesNewer = (excuse: Excuse): boolean => newer.mayBeResumed || hidesElection(excuse);

  const excuses = [...currentOf(older), ...currentOf(newer).filter(excusesNewer)];
  return excuses.find(isMeasured) ?? excuses[0];
}

const isMeasured = ({ isGuess }: Excuse): boolean => isGuess !== true;

/** Says why the old leader has no excuse at the time of a witness. */
function whyUnexcused({ older }: Overlap, { between }: Witness, allOf: ExcusesOf): string {
  const isOver = ({ untilNs }: Excuse): boolean => older.first.callNs < untilNs && untilNs < between.returnNs;
  const expired = allOf(older).filter(isMeasured).filter(isOver);
  if (expired.length === 0)
    return "Minos measured no pause, starvation or wrong clock that would excuse the old leader.";

  const reasons = [...new Set(expired.map(({ reason }) => reason))].join(" and ");
  return `The old leader had an excuse while ${reasons}, but still led more than two leases later.`;
}

function violationOf(
  { older, newer, witnesses }: Overlap,
  { before, between, after }: Witness,
  key: JsonValue,
  remark: string,
) {
  const lastWitness = itemAt(witnesses, witnesses.length - 1);
  const overlapMs = Math.floor((lastWitness.between.callNs - itemAt(witnesses, 0).between.returnNs) / 1e6);
  const ofKey = key === null ? "" : ` of ${show(key)}`;
  const lasting = overlapMs > 0 ? ` for at least ${overlapMs} ms` : "";

  const message =
    `Process ${older.process} still believed that it was the leader${ofKey} when process ${newer.process} did too, ` +
    `so both led at once${lasting}. Process ${between.process} answered yes between two yeses of the tenure ` +
    `${show(before.output)} of process ${before.process}. ${remark}`;
  return { class: "two leaders", message, operations: [before.index, between.index, after.index] } satisfies Finding;
}

/** What the tenures of all keys show. */
interface Findings {
  readonly violations: Finding[];
  /** The message of each overlap for which the only excuse is a guess. */
  readonly doubtful: string[];
  /** The reason of each overlap that is excused. */
  readonly excused: string[];
  tenures: number;
  /** The handovers at which an overlap would have been a violation. */
  handovers: number;
  /** How many of these the old leader has survived. */
  survivedHandovers: number;
}

/** Judges each key as an election of its own. Overlaps after `untilNs` are ignored. */
function findingsIn(history: History, untilNs = Infinity): Findings {
  const findings: Findings = {
    violations: [],
    doubtful: [],
    excused: [],
    tenures: 0,
    handovers: 0,
    survivedHandovers: 0,
  };
  const excusesByThread = new Map<number, readonly Excuse[]>();
  const allOf: ExcusesOf = (tenure) =>
    excusesByThread.getOrInsertComputed(tenure.thread, () => excusesOf(tenure, history));

  for (const { key, operations } of history.byKey()) {
    const tenures = tenuresIn(operations, history);
    findings.tenures += tenures.length;

    const excusedTenures = new Set<Tenure>();
    for (const overlap of overlapsAmong(tenures)) {
      const excuses = overlap.witnesses.map(({ between }) => excuseAt(between.returnNs, overlap, allOf));
      const unexcused = overlap.witnesses[excuses.indexOf(undefined)];
      const doubtful = overlap.witnesses.find((_, index) => excuses[index]?.isGuess === true);
      if (unexcused !== undefined) {
        const violation = violationOf(overlap, unexcused, key, whyUnexcused(overlap, unexcused, allOf));
        if (unexcused.after.returnNs <= untilNs) findings.violations.push(violation);
      } else if (doubtful !== undefined) {
        const remark = "The old leader was slow to answer, but Minos measured no pause or starvation that explains it";
        findings.doubtful.push(violationOf(overlap, doubtful, key, remark).message);
      } else {
        findings.excused.push(excuses[0]?.reason ?? "");
        excusedTenures.add(overlap.newer);
        if (overlap.newer.mayBeResumed) excusedTenures.add(overlap.older);
      }
    }

    const lastAnswerNs = new Map<number, TimeNs>();
    for (const { outcome, process, callNs } of operations) if (outcome === "ok") lastAnswerNs.set(process, callNs);

    for (const [index, newer] of tenures.entries()) {
      const older = tenures[index - 1];
      // No yes can lie within a tenure of a single yes. So a client that gives each yes a new number shows nothing.
      const isHandover = older !== undefined && older.thread !== newer.thread && older.yeses.length > 1;
      if (!isHandover || excusedTenures.has(newer)) continue;

      findings.handovers += 1;
      if ((lastAnswerNs.get(older.process) ?? 0) > newer.first.returnNs) findings.survivedHandovers += 1;
    }
  }
  return findings;
}

/** Why a history without a violation has not shown that the election works. */
function reasonsOf({ tenures, handovers, excused, doubtful }: Findings, history: History): readonly UnknownReason[] {
  if (doubtful[0] !== undefined) return [unknownReason(slowLeaderCause.name, doubtful[0])];

  if (tenures === 0) {
    const advice =
      "make the client join the election when Minos first calls its function `leads`, and not already in `open` (docs/applications.md#elections-and-locks)";
    return [{ ...unknownReason(noHandoverCause.name, "no candidate ever answered that it leads"), advice }];
  }

  if (handovers === 0) {
    const exception = excused.length === 0 ? "" : `, except while the old leader had an excuse: ${excused[0]}`;
    const message = `the lead never passed from a tenure of several yeses to another candidate${exception}`;
    return [unknownReason(noHandoverCause.name, message)];
  }

  const finalAnswers = [...history.where((index) => history.phase(index) === "final-read")];
  const endsWithoutLeader = finalAnswers.length > 0 && !finalAnswers.some(isYes);
  return endsWithoutLeader ? [unknownReason("stopped-working", "no candidate led after all faults had ended")] : [];
}

function warningsOf({ excused, handovers, survivedHandovers }: Findings): readonly string[] {
  const warnings: string[] = [];
  if (excused.length > 0) {
    const reasons = [...new Set(excused)].join(", or ");
    warnings.push(
      `${plural(excused.length, "time")}, an old leader still acted as the leader beside its successor after ${reasons}. No library can prevent that, so the storage that the leader writes to should check a fencing token`,
    );
  }
  if (handovers > 0 && survivedHandovers === 0)
    warnings.push(
      "this run has not tested whether a leader steps down in time, because each old leader was already gone when its successor began",
    );
  return warnings;
}

function checkElection(history: History): Result {
  const refused = firstRefused(history, validateElectionOperation);
  const problem = refused && validateElectionOperation(refused);
  if (problem) return { valid: "unknown", unknown: [{ code: "malformed", message: problem }] };

  const findings = findingsIn(history);
  const { tenures, handovers, excused } = findings;
  const violations = findings.violations.slice(0, maxViolations);
  const unknown = violations.length > 0 ? [] : reasonsOf(findings, history);
  const exception = excused.length === 0 ? "" : " without an excuse";

  return {
    valid: validityOf(violations, unknown),
    violations,
    unknown,
    message: `No two candidates led at once${exception}, in ${plural(tenures, "tenure")} with ${plural(handovers, "handover")}.`,
    warnings: warningsOf(findings),
    figures: [
      { name: "tenures", value: tenures },
      { name: "handovers", value: handovers },
      { name: "excused overlaps", value: excused.length },
    ],
  };
}

export const oneLeader: Checker = withModel("election", {
  name: "election",
  question: "whether two candidates believed at the same time that they lead",
  functions: [leadsFunction],
  traits: { provesWrite: isYes },
  check: (run) => checkElection(packedRunOf(run).history),
  checkPrefix(run) {
    const { history } = packedRunOf(run);
    // The check of the whole history reports a malformed answer, which must not pass for a yes here.
    if (some(history, (operation) => validateElectionOperation(operation) !== null)) return { valid: true };

    const violations = findingsIn(history, history.endNs - evidenceDelayNs).violations.slice(0, maxViolations);
    return { valid: violations.length === 0, violations };
  },
});
