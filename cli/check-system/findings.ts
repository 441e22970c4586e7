// Finds the flaws in a system's description, for `minos check-system`.
//
// The description is what the user has written so that Minos can test a system: a module, or a compose file with a
// client. It includes the client, the way to ask a node for its `status`, and the declared timing. A mistake there
// makes verdicts unreliable. For example, a client that reports a timed-out write as `fail` will get a correct system
// accused. So smoke-test.ts runs the system once with each basic fault, and each function here compares one part of the
// description with what that run recorded.
//
// A system with a bug also leaves traces that look like such mistakes: a node that has crashed gives no status, and
// answers no request. So beside a violation, a finding is `wrong` only if it can be the cause of that violation.
import {
  affectedNodes,
  causeOf,
  rowOfCause,
  adviceOf,
  failuresOf,
  downTimes,
  faultSpans,
  isRefusedCas,
  isTransaction,
  keysWritten,
  setupWarningsOf,
  type FaultSpan,
  type Verdict,
} from "../../checker/index.js";
import { type StatusSample, type System } from "../../cluster/index.js";
import { plural } from "../../common/index.js";
import {
  brokenContractIn,
  fieldOf,
  History,
  nodeEvents,
  notSent,
  operationsOf,
  ReasonTally,
  runnerEvents,
  type HistoryEvent,
  type Operation,
} from "../../history/index.js";
import { isConnectionFault, shortestGapMs } from "../../nemesis/index.js";
import { onlyReads, type Workload } from "../../workloads/index.js";
import {
  brokenConnections,
  describeSuspect,
  isContinued,
  isOnlyLate,
  isRepeated,
  type SetupAdvice,
} from "../../run/index.js";

export interface Finding {
  /**
   * - `wrong`: runs would misjudge the system.
   * - `risky`: runs may misjudge it.
   * - `missing`, `unused`: runs would detect fewer bugs than they could.
   */
  readonly kind: "wrong" | "risky" | "missing" | "unused";
  /** What the smoke test has shown. */
  readonly message: string;
  /** What the user can do about it. */
  readonly advice: string;
  /** Set for a mistake that can make a correct system show a violation. */
  readonly canFakeViolation?: true;
}

/** A system's description, and what its smoke test has recorded. */
export interface SmokeTest {
  /** The wording of advice, which depends on whether the user has written a module, a compose file or a client. */
  readonly advice: SetupAdvice;
  readonly system: Pick<System, "timing" | "functions" | "electsLeaders" | "onlyLeaderServes">;
  /** The functions that change nothing, if the workload declares them. */
  readonly reads?: readonly string[] | undefined;
  /** The workloads that a hunt would run besides that of the smoke test. */
  readonly otherWorkloads?: readonly Pick<Workload, "name" | "functions">[];
  /** The functions whose answers were judged beside the workload, so that the history has no operations of them. */
  readonly functionsBeside?: readonly string[];
  readonly nodes: readonly string[];
  readonly operationTimeoutMs: number;
  /** How long the cluster took to boot. */
  readonly bootMs: number;
  readonly events: readonly HistoryEvent[];
  /** The answers to status requests since the load began. */
  readonly samples: readonly StatusSample[];
  readonly verdict: Pick<Verdict, "violations" | "unknown" | "errors"> & Partial<Pick<Verdict, "checkers">>;
}

/** The smoke test, with the operations and the faults that its events describe. */
interface Observed extends SmokeTest {
  readonly operations: readonly Operation[];
  readonly faults: readonly FaultSpan[];
  readonly trialEndsNs: readonly number[];
}

/** All findings, the most serious first. `further` are those that come from other sources than the history. */
export function findingsOf(smokeTest: SmokeTest, further: readonly Finding[] = []): readonly Finding[] {
  const hasViolation = failuresOf(smokeTest.verdict).length > 0;
  const mayBeConsequence = ({ kind, canFakeViolation }: Finding): boolean =>
    hasViolation && kind === "wrong" && canFakeViolation !== true;
  const order = ["wrong", "risky", "missing", "unused"];

  return [...findingsInHistory(smokeTest), ...further]
    .map((found) => (mayBeConsequence(found) ? risky(found.message, found.advice) : found))
    .toSorted((one, other) => order.indexOf(one.kind) - order.indexOf(other.kind));
}

function findingsInHistory(smokeTest: SmokeTest): readonly Finding[] {
  const { events, verdict } = smokeTest;
  const ofSetup = setupWarningsOf({ checkers: verdict.checkers ?? [] }).map(findingOfWarning);
  // The other findings may only be consequences of a mistake. But the set-up may be its cause, as with a provider that is not reached.
  const mistake = verdict.unknown.find((reason) => rowOfCause(causeOf(reason)).isMistakeInDescription === true);
  if (mistake !== undefined) return [misleading(mistake.message, adviceOf(mistake)), ...ofSetup];

  const trialEndsNs = runnerEvents(events, "trial-end").map(({ time }) => time);
  const observed = { ...smokeTest, operations: operationsOf(events), faults: faultSpans(events), trialEndsNs };
  return [
    ...connectionFindings(smokeTest),
    ...statusFindings(observed),
    ...groupFindings(observed),
    ...clientFindings(observed),
    ...faultFindings(observed),
    ...exitFindings(observed),
    ...recoveryFindings(observed),
    ...timingFindings(observed),
    ...ofSetup,
  ];
}

/** A warning about the set-up has its advice behind its first semicolon. */
function findingOfWarning(warning: string): Finding {
  const [message = warning, ...advice] = warning.split("; ");
  return missing(message, advice.join("; "));
}

/** Returns a function that builds findings of one kind. */
const finding =
  (kind: Finding["kind"]) =>
  (message: string, advice: string): Finding => ({ kind, message, advice });
const wrong = finding("wrong");
const risky = finding("risky");
const missing = finding("missing");
const unused = finding("unused");
const misleading = (message: string, advice: string): Finding => ({
  ...wrong(message, advice),
  canFakeViolation: true,
});

const times = (count: number): string => (count === 1 ? "once" : `${count} times`);
const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;

/** The time of a status sample is at most this much later than the moment at which the node gave its answer. */
const maxAnswerDelayNs = 1.1e9;

/**
 * Whether no fault affects the node at this time, or has affected it so recently that a request could still fail. A trial
 * ends when the system serves again, and until then a node may still suffer from the fault of another.
 */
function isUndisturbed({ faults, trialEndsNs, advice }: Observed, node: string, timeNs: number): boolean {
  return faults.every(({ targets, requested, confirmedOff }) => {
    const offNs = confirmedOff ?? Infinity;
    const servedNs = trialEndsNs.find((endNs) => endNs >= offNs) ?? offNs;
    const affectsNode = advice.nodesDependOnEachOther || affectedNodes({ targets }).includes(node);
    const isBefore = timeNs < (requested ?? Infinity);
    const isAfter = timeNs > Math.max(offNs + maxAnswerDelayNs, servedNs);
    return !affectsNode || isBefore || isAfter;
  });
}

/** Checks that each node's status answers while the node is up, does not while it is down, and shows its restarts. */
function* statusFindings(observed: Observed): Generator<Finding> {
  const { nodes, samples, events, advice } = observed;
  const down = downTimes(events);

  for (const node of nodes) {
    const ofNode = samples.filter((sample) => sample.node === node);

    const undisturbed = ofNode.filter(({ time_ns }) => isUndisturbed(observed, node, time_ns));
    const failures = undisturbed.filter(({ status }) => status === null);
    // A few status requests may fail on a busy machine. More than a tenth point to a mistake in the description.
    if (failures.length > undisturbed.length / 10) {
      const reasons = new ReasonTally();
      for (const { error } of failures) reasons.add(error ?? "no answer");
      yield wrong(
        `${node} gave no status in ${failures.length} of ${undisturbed.length} tries, although no fault affected it: ${reasons.text()}`,
        advice.noStatus,
      );
    }

    const wasDownAt = (timeNs: number): boolean =>
      (down.get(node) ?? []).some(([fromNs, untilNs]) => fromNs < timeNs - maxAnswerDelayNs && timeNs < untilNs);
    const hasAnsweredWhileDown = ofNode.some(({ status, time_ns }) => status !== null && wasDownAt(time_ns));
    if (hasAnsweredWhileDown) yield misleading(`${node} gave a status while it was stopped`, advice.statusWhileDown);

    // `process` identifies the node's process as Minos has seen it, and `incarnation` is what the node says about
    // itself. So if `process` has changed, the node has restarted, and `incarnation` must have changed too.
    const identified = ofNode.filter(({ status, process }) => status?.incarnation !== undefined && process != null);
    const [first] = identified;
    const incarnation = first?.status?.incarnation;
    if (identified.some(({ status, process }) => process !== first?.process && status?.incarnation === incarnation)) {
      yield misleading(
        `\`incarnation\` of ${node} is ${incarnation} before and after its restart`,
        "leave `incarnation` out of the status: Minos notices a restart by itself",
      );
    }
  }
}

/** After this many acknowledged writes the log must have grown, so a `decidedIndex` that has not is reported. */
const writesThatMustGrowLog = 20;

/** For each checker that relies on what the nodes report: the field of the description that it relies on. */
const fieldByChecker: Readonly<Record<string, string>> = {
  ballots: "ballot",
  agreement: "logHash",
  "catch-up": "decidedIndex",
  digests: "digest",
};

/** Checks what the statuses say about leaders and replicated logs, over the whole run. */
function* groupFindings(observed: Observed): Generator<Finding> {
  const { system, events, samples, operations, verdict, reads, advice } = observed;
  // A view is what one status says about one replication group. Its `ballot` is the leader's term or epoch.
  const views = samples.flatMap(({ node, status }) => (status?.groups ?? []).map((group) => ({ node, ...group })));
  const countDistinct = (values: readonly unknown[]): number => new Set(values.filter((value) => value != null)).size;
  const leaders = views.map(({ leader }) => leader);
  const ballots = views.map(({ ballot }) => (ballot === "" ? undefined : ballot));
  const decidedIndexes = views.map(({ decidedIndex }) => decidedIndex);
  const hashes = views.map(({ logHash }) => (logHash === "" ? undefined : logHash));
  const leaderChanges = events.filter((event) => event.type === "node" && event.what === "leader-change").length;

  const writes = operations.filter(
    (operation) => operation.outcome === "ok" && keysWritten(operation, reads).length > 0 && !isRefusedCas(operation),
  ).length;

  if (countDistinct(leaders) === 0 && system.electsLeaders !== false)
    yield system.electsLeaders === true
      ? wrong(advice.noLeader, advice.nameLeader)
      : unused(
          "no status named a `leader`",
          "if the system has a leader, name it in the status; otherwise set `electsLeaders: false`",
        );
  // The services of an application elect no leader.
  const mayHaveLeader = observed.nodes.length >= 3 && !system.functions.includes("submit");
  if (advice.withoutStatus !== null && system.electsLeaders === false && mayHaveLeader)
    yield unused(...advice.withoutStatus);
  if (leaderChanges > 0 && system.electsLeaders !== true)
    yield missing(
      `the leader changed ${times(leaderChanges)}, and \`electsLeaders\` is not true`,
      "set `electsLeaders: true`, so that a run is valid only if its faults have replaced a leader",
    );

  if (countDistinct(ballots) === 1 && countDistinct(leaders) > 1)
    yield misleading(
      `\`ballot\` stayed ${JSON.stringify(ballots.find((ballot) => ballot !== undefined))} while the leader changed`,
      "report the term or epoch as `ballot`, or leave that field out: Minos counts two leaders with the same ballot as a violation",
    );
  if (countDistinct(decidedIndexes) === 1 && writes >= writesThatMustGrowLog)
    yield misleading(
      `\`decidedIndex\` stayed ${decidedIndexes.find((length) => length !== undefined)} while ${plural(writes, "write")} were answered`,
      "report as `decidedIndex` how many entries of its log the node has committed, or leave that field out",
    );
  if (countDistinct(hashes) === 1 && countDistinct(decidedIndexes) > 1)
    yield misleading(
      "`logHash` stayed the same while `decidedIndex` grew",
      "report a hash of the committed entries as `logHash`, or leave that field out",
    );

  // At the end of a run, Minos compares the data of the replicas, if the description has a `digest` of them.
  for (const { detail } of runnerEvents(events, "replicas-compared"))
    if (detail.incomplete !== undefined)
      yield missing(
        `not all replicas were compared: ${detail.incomplete}`,
        "let `digest` read the node's own data and position",
      );

  // A violation that rests on what the nodes report may only mean that the description reports the wrong thing.
  for (const { checker, message } of verdict.violations) {
    const field = fieldByChecker[checker];
    if (field === undefined) continue;
    yield risky(
      message,
      `either the system has a bug, or its status gives \`${field}\` another meaning than Minos expects; in that case, leave the field out`,
    );
  }
}

const afterExit =
  "catch each error in the client; if its library has crashed, as the client's standard error may show, that is a bug of the library";

/** Checks that the client reaches each node, and keeps the contract of a client. */
function* clientFindings(observed: Observed): Generator<Finding> {
  const { operations, verdict, system, advice } = observed;

  // The node of an operation is null if the client chooses the node by itself.
  for (const node of new Set(operations.map((operation) => operation.node))) {
    const ofNode = operations.filter((operation) => operation.node === node);
    const reasons = new ReasonTally();
    for (const { error, outcome } of ofNode) if (outcome !== "ok") reasons.add(error ?? "no reason given");
    if (system.onlyLeaderServes !== true && ofNode.every(({ outcome }) => outcome !== "ok"))
      yield wrong(
        `no operation${node === null ? "" : ` through ${node}`} was ever answered: ${reasons.text()}`,
        node === null ? "correct the client" : advice.neverAnswered,
      );
  }

  // If a stopped node seems to answer, the client's requests go to another node than the one that Minos names.
  for (const { cause, message } of verdict.unknown)
    if (cause === "answered-while-down") yield misleading(message, advice.answeredWhileDown);

  // The reason of an error shows if the client has broken its contract, for example by answering too late.
  // Such errors quote their requests, and so differ even if they have one cause. The first of each kind stands for all.
  const adviceByKind = {
    late: advice.lateOutcome,
    threw: advice.brokenClient,
    answered: advice.brokenClient,
    exited: afterExit,
  };
  for (const [kind, errors] of Map.groupBy(verdict.errors ?? [], ({ reason }) => brokenContractIn(reason))) {
    const [first] = errors;
    if (kind === null || first === undefined) continue;

    const count = errors.reduce((sum, error) => sum + error.count, 0);
    yield wrong(`${first.reason} (${times(count)}, taken as ${first.outcome})`, adviceByKind[kind]);
  }

  yield* outcomeFindings(observed);
  yield* functionFindings(observed);
}

/** Errors after which a request may well have been carried out. */
const timeoutOrDisconnect = /time[ds]?[ -]?out|deadline|socket hang up|ECONNRESET|EPIPE|closed|aborted/i;
/** Matches the error of a connection that was never made. */
const refusedConnection = /ECONNREFUSED|connection ?refused/i;
/** Matches an error in which the client says that it has not sent the request, for example while it connected. */
const saysNotSent = new RegExp(`\\b${notSent}\\b`, "i");

/** Checks that the client tells `fail` (certainly did not happen) from `info` (may have happened). */
function* outcomeFindings({
  operations,
  verdict,
  operationTimeoutMs: timeoutMs,
  reads,
  advice,
}: Observed): Generator<Finding> {
  const { violations, unknown } = verdict;

  // A client that answers `fail` too readily shows as a read of a failed write. For transactions, that is called G1a.
  const failedButApplied = violations.filter(({ class: name }) => name === "read of a failed write" || name === "G1a");
  // If a broken connection explains the violation, `connectionFindings` reports it with better advice.
  const violation = failedButApplied.find((candidate) => candidate.brokenConnection === undefined);
  if (violation !== undefined) {
    const involved = [...violation.operations, ...(violation.related ?? [])].map((index) => operations[index]);
    const failed = involved.find((operation) => operation?.outcome === "fail");
    yield misleading(
      `an operation that the client called failed took effect: ${violation.message}`,
      `answer \`info\` for ${failed?.error == null ? "this operation" : `\`${failed.error}\``}, unless the system has a bug: \`fail\` promises that the operation did not happen`,
    );
  }

  const writes = operations.filter(({ function: name }) => !(reads ?? ["get", "is-empty"]).includes(name));
  const uncertain = writes.filter((operation) => mayHaveHappenedDespiteFail(operation, timeoutMs));
  const [first] = uncertain;
  // Only the wording of these errors raises the suspicion. A write may well consist of several requests, such as a read
  // and a conditional write, or statements and a commit. If an early one fails, `fail` is the right answer.
  if (first !== undefined && failedButApplied.length === 0)
    yield risky(
      `${plural(uncertain.length, "write")} ended in \`fail\` with an error such as \`${first.error}\``,
      `that is right only if the error came before the write itself or its commit was sent; put "${notSent}" into such an error. Otherwise answer \`info\`, because the system may still carry the write out`,
    );

  const malformed = unknown.find(({ code }) => code === "malformed");
  if (malformed !== undefined)
    yield misleading(`the answers do not fit the model: ${malformed.message}`, advice.malformedAnswers);
  if (!writes.some(({ outcome }) => outcome === "info"))
    yield unused(
      "no write was indeterminate (`info`), though nodes were stopped",
      "check that the client does not retry, and that a connection which ends in mid-request gives an ordinary error (`info`)",
    );

  // A stopped container may only let its callers time out, so a client that never says `fail` can well be right.
  const refused = operations.find(({ outcome, error }) => outcome === "info" && refusedConnection.test(error ?? ""));
  if (refused !== undefined && !operations.some(({ outcome }) => outcome === "fail"))
    yield unused(
      `no operation definitely failed, not even after \`${refused.error}\``,
      "if nothing was sent, raise `Refused` (in Go, wrap `errRefused`; in the protocol, answer `fail`)",
    );
}

/** Whether the client has answered `fail` for a write that was probably sent, and then timed out or was cut off. */
function mayHaveHappenedDespiteFail(write: Operation, timeoutMs: number): boolean {
  const { outcome, callNs, returnNs } = write;
  const error = write.error ?? "";

  // A transaction that ends before its commit is sent has definitely failed, whatever the error. So has a dequeue that
  // ends before the client has told the queue to remove the message.
  if (isTransaction(write) || write.function === "dequeue" || saysNotSent.test(error)) return false;

  // An error that comes at once, within a tenth of the time-out, probably came before anything was sent.
  const hasWaited = (returnNs ?? callNs) - callNs > (timeoutMs * 1e6) / 10;
  return outcome === "fail" && timeoutOrDisconnect.test(error) && hasWaited;
}

/** Checks that each function of the system was asked for and answered, and that `cas` shows both of its results. */
function* functionFindings(observed: Observed): Generator<Finding> {
  const { operations, system, otherWorkloads, functionsBeside = [] } = observed;
  const wasAskedFor = (name: string): boolean => operations.some((operation) => operation.function === name);
  const functions = system.functions.filter((name) => wasAskedFor(name) || !functionsBeside.includes(name));
  const answered = operations.filter(({ outcome }) => outcome === "ok");
  const unanswered = functions.filter((name) => !answered.some((operation) => operation.function === name));
  for (const name of unanswered)
    yield wasAskedFor(name)
      ? wrong(`no \`${name}\` was ever answered`, "correct this function of the client, or remove it from `functions`")
      : unused(`\`${name}\` was never asked for`, adviceToCall(name, otherWorkloads));

  const casStatuses = new Set(
    answered
      .filter((operation) => operation.function === "cas")
      .map((operation) => fieldOf(operation.output, "status")),
  );
  if (casStatuses.size > 0 && !casStatuses.has("ok"))
    yield wrong("no `cas` ever succeeded", 'answer `{ status: "ok", observed }` when the value was swapped');
  if (casStatuses.size > 0 && !casStatuses.has("mismatch"))
    yield unused(
      "no `cas` ever reported a mismatch",
      'when the key holds another value than expected, answer `{ status: "mismatch", observed }` with the outcome `ok`',
    );
}

/** Says how to test a function that the smoke test has not called. */
function adviceToCall(name: string, otherWorkloads: Observed["otherWorkloads"] = []): string {
  const caller = otherWorkloads.find(({ functions }) => functions.includes(name));
  return caller === undefined
    ? "to test this function, choose a --workload that calls it, or write your own (docs/library.md#write-a-workload)"
    : `to test this function, add --workload ${caller.name}`;
}

/** Checks that each fault began and ended as planned. */
function* faultFindings({ faults, advice }: Observed): Generator<Finding> {
  // Minos breaks the connections of a client in a relay. A fault is bypassed if the client does not use that relay.
  const bypassed = faults.find(({ isBypassed }) => isBypassed)?.trouble;
  if (bypassed)
    yield unused(
      `no connection of the client could be broken: ${bypassed.why}`,
      "see docs/clients.md#faults-of-connections",
    );

  // A fault that Minos never began, for example because the run was over by then, says nothing about the description.
  const skipped = faults.filter(({ trouble, isBypassed }) => trouble?.stage === "void" && isBypassed !== true);
  for (const [why, alike] of Map.groupBy(skipped, ({ trouble }) => trouble?.why))
    yield missing(
      `Minos did not try ${alike.map(({ kind }) => kind).join(", ")}: ${why}`,
      "run this check again when the system lasts through it",
    );

  for (const { kind, targets, trouble, confirmedOn, isBypassed } of faults)
    if (trouble?.stage === "unconfirmed" && isBypassed !== true)
      yield wrong(
        `${kind} of ${targets.join(", ") || "its target"} was not seen to ${confirmedOn === null ? "take hold" : "end"}: ${trouble.why}`,
        advice.faults[kind] ?? "docs/faults.md says how Minos confirms this fault",
      );
}

/** Checks that no node exited without a fault. */
function* exitFindings({ events, advice }: Observed): Generator<Finding> {
  const exits = nodeEvents(events, "exited").filter(({ expected }) => !expected);

  for (const [node, ofNode] of Map.groupBy(exits, (exit) => exit.node)) {
    // A node that ends with success is probably a job, and its crash is then only a mistake in the roles.
    const findingOfExit = ofNode.every(({ detail }) => detail.code === 0) ? misleading : wrong;
    yield findingOfExit(
      `${node} ended though no fault had stopped it`,
      `read its log, which is nodes/${node}/log.txt in the run's folder${advice.unexpectedExit}`,
    );
  }
}

/**
 * Checks that the system served soon after each fault. A list of faults with fixed times may have the next one by then, and
 * a fault that hits a system which is still down tests little.
 */
function* recoveryFindings({ system, faults, operations, advice }: Observed): Generator<Finding> {
  for (const { kind, healRequested, confirmedOff } of faults) {
    // `faultFindings` reports a fault that was not seen to end.
    if (isConnectionFault(kind) || confirmedOff === null || healRequested === null) continue;

    const untilNs = confirmedOff + shortestGapMs(system.timing) * 1e6;
    const after = operations.filter(({ callNs }) => healRequested < callNs && callNs < untilNs);
    if (after.length === 0 || after.some(({ outcome }) => outcome === "ok")) continue;

    yield missing(
      `no operation succeeded in the ${seconds((untilNs - healRequested) / 1e6)} after the fault ${kind}`,
      `let a node count as ready only when it can serve, or raise ${advice.electionTimeout}, which also lengthens the time between faults`,
    );
    return;
  }
}

/** Reports measured times that are close to the limits of the description, which a busy machine would then exceed. */
function* timingFindings({ system: { timing }, bootMs, faults, events, advice }: Observed): Generator<Finding> {
  /** For each fault of these kinds, the time between two of its stages. */
  const durationsMs = (
    kinds: readonly string[],
    from: "requested" | "healRequested",
    to: "confirmedOn" | "confirmedOff",
  ) =>
    faults.flatMap((fault) => {
      const beganNs = fault[from];
      const endedNs = fault[to];
      return kinds.includes(fault.kind) && beganNs !== null && endedNs !== null ? [(endedNs - beganNs) / 1e6] : [];
    });

  // A killed or terminated node is started again when its fault is healed, and the fault is over when it is ready.
  const longestBootMs = Math.max(bootMs, ...durationsMs(["kill", "terminate"], "healRequested", "confirmedOff"));
  if (longestBootMs > timing.bootTimeoutMs / 2)
    yield missing(
      `a node took up to ${seconds(longestBootMs)} to get ready, and ${advice.bootTimeout} is ${seconds(timing.bootTimeoutMs)}`,
      `set ${advice.bootTimeout} to at least twice the measured time`,
    );

  const { stopTimeoutMs = 10_000 } = timing;
  const longestStopMs = Math.max(0, ...durationsMs(["terminate"], "requested", "confirmedOn"));
  if (advice.stopTimeout !== null && longestStopMs > stopTimeoutMs / 2)
    yield missing(
      `a node took ${seconds(longestStopMs)} to stop, and ${advice.stopTimeout} is ${seconds(stopTimeoutMs)}`,
      `set ${advice.stopTimeout} to at least twice the measured time`,
    );

  // An election is measured from the last fault of the old leader to the moment at which there is a new one.
  for (const event of events) {
    if (event.type !== "node" || event.what !== "leader-change") continue;
    const { from } = event.detail;
    const lastFault = faults.findLast(
      ({ confirmedOn, targets }) =>
        confirmedOn !== null && confirmedOn < event.time && targets.some((name) => name === from),
    );
    const tookMs = (event.time - (lastFault?.confirmedOn ?? event.time)) / 1e6;
    if (tookMs <= 2 * timing.electionTimeoutMs + 1_000) continue;
    yield missing(
      `the next leader came ${seconds(tookMs)} after a fault, and ${advice.electionTimeout} is ${seconds(timing.electionTimeoutMs)}`,
      `set ${advice.electionTimeout} to the time that an election takes, because Minos lets a fault last for at least two elections`,
    );
    break;
  }
}

/**
 * Checks how the client copes with a broken connection, such as whether it sends a write again by itself. The smoke test
 * breaks connections before any fault of a node, so a violation in that time points to the client.
 */
export function* connectionFindings(smokeTest: {
  readonly events: readonly HistoryEvent[];
  readonly verdict: Pick<Verdict, "violations">;
}): Generator<Finding> {
  if (!smokeTest.events.some((event) => event.type === "runner" && event.what === "broken-connection")) return;
  const broken = brokenConnections(History.of(smokeTest.events));
  const firstNodeFault = smokeTest.events.find((event) => event.type === "fault" && !isConnectionFault(event.kind));
  const healthyUntilNs = firstNodeFault?.type === "fault" ? firstNodeFault.time : Infinity;

  const suspected = smokeTest.verdict.violations.flatMap((violation) => {
    const suspect = broken.find(({ operation }) => operation === violation.brokenConnection);
    const isBeforeNodeFaults = (violation.timeNs ?? Infinity) <= healthyUntilNs;
    return suspect !== undefined && isBeforeNodeFaults ? { violation, suspect } : [];
  });

  const ofClient = suspected.find(({ suspect }) => !isOnlyLate(suspect));
  if (ofClient !== undefined) {
    const { message, advice } = describeSuspect(ofClient.suspect);
    yield misleading(`a broken connection alone led to a violation (${ofClient.violation.class}). ${message}`, advice);
    return;
  }

  const [ofLateRequest] = suspected;
  if (ofLateRequest !== undefined) {
    const { message, advice } = describeSuspect(ofLateRequest.suspect);
    const lead = `a late request may have led to a violation (${ofLateRequest.violation.class}), unless the system also has that without faults`;
    yield { kind: "risky", message: `${lead}. ${message}`, advice };
  }

  // A client that sends a write twice causes a violation only if another client uses the key at that moment, and a
  // smoke test is too short to count on that. So even without a violation, a risk is reported if a write succeeded
  // after its client had repeated it, or had carried on over a new connection. `hit` is the operation whose connection
  // was broken, and `describeSuspect` says what the client has probably done.
  const hidden = broken.filter(({ hit }) => hit.outcome === "ok" && !onlyReads(hit));
  for (const suspects of [hidden.filter(isRepeated), hidden.filter(isContinued)]) {
    if (suspects[0] === undefined) continue;
    const { message, advice } = describeSuspect(suspects[0]);
    yield {
      kind: "risky",
      message: `the client hid a broken connection in ${plural(suspects.length, "write")}. ${message}`,
      advice,
    };
  }
}
