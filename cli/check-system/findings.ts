// Finds what is wrong, missing or unused in a system's description, from a trial run. Pure.
import {
  downTimes,
  faultSpans,
  isRefusedCas,
  isTransaction,
  keysWritten,
  type FaultSpan,
  type Verdict,
} from "../../checker/index.js";
import { type StatusSample, type System } from "../../cluster/index.js";
import { plural } from "../../common/index.js";
import {
  brokenContractIn,
  fieldOf,
  History,
  notSent,
  operationsOf,
  ReasonTally,
  type HistoryEvent,
  type Operation,
} from "../../history/index.js";
import type { SetupAdvice } from "../../plan/index.js";
import { isConnectionFault } from "../../nemesis/index.js";
import { onlyReads } from "../../workloads/index.js";
import { brokenConnections, describeSuspect, isContinued, isRepeated } from "../../run/index.js";

export interface Finding {
  /** `wrong`: runs would misjudge the system. `risky`: they may. `missing`, `unused`: they would detect less. */
  readonly kind: "wrong" | "risky" | "missing" | "unused";
  readonly message: string;
  readonly advice: string;
}

export interface TriedDescription {
  readonly advice: SetupAdvice;
  readonly system: Pick<System, "timing" | "functions" | "electsLeaders" | "onlyLeaderServes">;
  /** The functions that change nothing, if the workload declares them. */
  readonly reads?: readonly string[] | undefined;
  readonly nodes: readonly string[];
  readonly operationTimeoutMs: number;
  readonly bootMs: number;
  readonly events: readonly HistoryEvent[];
  /** Taken since the load began. */
  readonly samples: readonly StatusSample[];
  readonly verdict: Pick<Verdict, "violations" | "unknown" | "errors">;
}

interface Observed extends TriedDescription {
  readonly operations: readonly Operation[];
  readonly faults: readonly FaultSpan[];
}

export function findingsOf(tried: TriedDescription): readonly Finding[] {
  const { events } = tried;
  const seen = { ...tried, operations: operationsOf(events), faults: faultSpans(events) };
  const order = ["wrong", "risky", "missing", "unused"];
  return [
    ...ofConnections(tried),
    ...ofStatus(seen),
    ...ofGroups(seen),
    ...ofClients(seen),
    ...ofFaults(seen),
    ...ofTiming(seen),
  ].toSorted((one, other) => order.indexOf(one.kind) - order.indexOf(other.kind));
}

const finding =
  (kind: Finding["kind"]) =>
  (message: string, advice: string): Finding => ({ kind, message, advice });
const wrong = finding("wrong");
const missing = finding("missing");
const unused = finding("unused");

const times = (count: number): string => (count === 1 ? "once" : `${count} times`);
const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;

/** Maximum time between an answer and the timestamp of its sample. */
const answerNs = 1.1e9;

/** Whether no fault affects the node, and it has had time to answer. */
const isWell = ({ faults, advice }: Observed, node: string, timeNs: number): boolean =>
  faults.every(
    ({ targets, requested, confirmedOff }) =>
      (!advice.nodesDependOnEachOther && !targets.some((target) => target.split(">").includes(node))) ||
      timeNs < (requested ?? Infinity) ||
      timeNs > (confirmedOff ?? Infinity) + answerNs,
  );

function* ofStatus(seen: Observed): Generator<Finding> {
  const { nodes, samples, events, advice } = seen;
  const down = downTimes(events);
  for (const node of nodes) {
    const own = samples.filter((sample) => sample.node === node);
    const well = own.filter(({ time_ns }) => isWell(seen, node, time_ns));
    const failures = well.filter(({ status }) => status === null);
    const reasons = new ReasonTally();
    for (const { error } of failures) reasons.add(error ?? "no answer");
    const ghost = own.find(
      ({ status, time_ns }) =>
        status !== null &&
        (down.get(node) ?? []).some(([fromNs, untilNs]) => fromNs < time_ns - answerNs && time_ns < untilNs),
    );
    const starts = own.flatMap(({ status, process }) =>
      status?.incarnation === undefined || process == null ? [] : [{ process, incarnation: status.incarnation }],
    );
    const renewed = starts.find(
      ({ process, incarnation }) => process !== starts[0]?.process && incarnation === starts[0]?.incarnation,
    );
    if (failures.length > well.length / 10)
      yield wrong(
        `${node} gave no status ${failures.length} of ${well.length} times while nothing was done to it: ${reasons.text()}`,
        advice.noStatus,
      );
    if (ghost !== undefined) yield wrong(`${node} gave a status while it was stopped`, advice.ghost);
    if (renewed !== undefined)
      yield wrong(
        `\`incarnation\` of ${node} is ${renewed.incarnation} before and after its restart`,
        "leave it out: Minos sees by itself whether a process is a new one",
      );
  }
}

/** Checks the reported leaders and logs over the whole run. */
function* ofGroups(seen: Observed): Generator<Finding> {
  const { system, events, samples, operations, verdict, reads, advice } = seen;
  const views = samples.flatMap(({ node, status }) => (status?.groups ?? []).map((group) => ({ node, ...group })));
  const distinct = (values: readonly unknown[]): number => new Set(values.filter((value) => value != null)).size;
  const leaders = views.map(({ leader }) => leader);
  const ballots = views.map(({ ballot }) => (ballot === "" ? undefined : ballot));
  const lengths = views.map(({ decidedIndex }) => decidedIndex);
  const hashes = views.map(({ logHash }) => (logHash === "" ? undefined : logHash));
  const changes = events.filter((event) => event.type === "node" && event.what === "leader-change").length;
  const writes = operations.filter(
    (one) => one.outcome === "ok" && keysWritten(one, reads).length > 0 && !isRefusedCas(one),
  ).length;
  if (distinct(leaders) === 0 && system.electsLeaders !== false)
    yield system.electsLeaders === true
      ? wrong(advice.noLeader, advice.nameLeader)
      : unused("no status named a `leader`", "name it if there is one; otherwise set `electsLeaders: false`");
  if (advice.withoutStatus !== null && system.electsLeaders === false && seen.nodes.length >= 3)
    yield unused(...advice.withoutStatus);
  if (changes > 0 && system.electsLeaders !== true)
    yield missing(
      `the leader changed ${times(changes)}, and \`electsLeaders\` is not true`,
      "set it: runs then have to see a leader deposed before they are valid",
    );
  if (distinct(ballots) === 1 && distinct(leaders) > 1)
    yield wrong(
      `\`ballot\` stayed ${JSON.stringify(ballots.find((ballot) => ballot !== undefined))} while the leader changed`,
      "report the term or epoch there, or leave it out: two leaders under one ballot are a violation",
    );
  if (distinct(lengths) === 1 && writes >= 20)
    yield wrong(
      `\`decidedIndex\` stayed ${lengths.find((length) => length !== undefined)} while ${plural(writes, "write")} were answered`,
      "report how many entries the node's log has decided, or leave it out",
    );
  if (distinct(hashes) === 1 && distinct(lengths) > 1)
    yield wrong(
      "`logHash` stayed the same while `decidedIndex` grew",
      "report a hash of these entries, or leave it out",
    );
  for (const why of events.map((event) => event.type === "runner" && fieldOf(event.detail, "uncompared_replicas")))
    if (typeof why === "string")
      yield missing(`not all replicas were compared: ${why}`, "let `digest` read the node's own data and position");
  for (const { checker, message } of verdict.violations) {
    const field = { ballots: "ballot", agreement: "logHash", "catch-up": "decidedIndex", digests: "digest" }[checker];
    if (field === undefined) continue;
    yield wrong(message, `if the system is right, \`${field}\` is not what the description takes it for: leave it out`);
  }
}

function* ofClients(seen: Observed): Generator<Finding> {
  const { operations, verdict, system, advice } = seen;
  // Null: a client that routes.
  for (const node of new Set(operations.map((operation) => operation.node))) {
    const own = operations.filter((operation) => operation.node === node);
    const reasons = new ReasonTally();
    for (const { error, outcome } of own) if (outcome !== "ok") reasons.add(error ?? "no reason given");
    if (system.onlyLeaderServes !== true && own.every(({ outcome }) => outcome !== "ok"))
      yield wrong(
        `no operation${node === null ? "" : ` through ${node}`} was ever answered: ${reasons.text()}`,
        node === null ? "correct the client" : advice.neverAnswered,
      );
  }
  for (const { cause, message } of verdict.unknown)
    if (cause === "answered-while-down") yield wrong(message, advice.passedBy);
  for (const { outcome, reason, count } of verdict.errors ?? []) {
    const broken = brokenContractIn(reason);
    if (broken !== null)
      yield wrong(
        `${reason} (${times(count)}, taken as ${outcome === "info" ? advice.unknown : outcome})`,
        broken === "late" ? advice.late : advice.broken,
      );
  }
  yield* ofOutcomes(seen);
  yield* ofFunctions(operations, system);
}

const aboutTime = /time[ds]?[ -]?out|deadline|socket hang up|ECONNRESET|EPIPE|closed|aborted/i;
/** A client may know that the time ran out before it sent the write, as while it connected. */
const aboutUnsent = new RegExp(`\\b${notSent}\\b`, "i");

function* ofOutcomes({
  operations,
  verdict,
  operationTimeoutMs: timeoutMs,
  reads,
  advice,
}: Observed): Generator<Finding> {
  const { violations, unknown } = verdict;
  const happened = violations.filter(({ class: name }) => name === "read of a failed write" || name === "G1a");
  // A broken connection explains it better.
  for (const violation of happened.filter((one) => one.brokenConnection === undefined).slice(0, 1)) {
    const named = [...violation.operations, ...(violation.related ?? [])].map((index) => operations[index]);
    const failed = named.find((operation) => operation?.outcome === "fail");
    yield wrong(
      `an operation that the client called failed took effect: ${violation.message}`,
      `answer \`${advice.unknown}\` for ${failed?.error == null ? "it" : `\`${failed.error}\``}, unless the system has a bug: \`fail\` says that it certainly did not happen`,
    );
  }
  const writes = operations.filter(({ function: name }) => !(reads ?? ["get", "is-empty"]).includes(name));
  // A transaction that ends before its commit is sent has definitely failed, whatever the error.
  // So has a dequeue that ends before its acknowledgement.
  const uncertain = writes
    .filter((one) => !isTransaction(one) && one.function !== "dequeue" && !aboutUnsent.test(one.error ?? ""))
    .filter(
      ({ outcome, error, callNs, returnNs }) =>
        outcome === "fail" && aboutTime.test(error ?? "") && (returnNs ?? callNs) - callNs > (timeoutMs * 1e6) / 10,
    );
  const [first] = uncertain;
  if (first !== undefined && happened.length === 0)
    yield wrong(
      `${plural(uncertain.length, "write")} ended in \`fail\` with an error such as \`${first.error}\``,
      `answer \`${advice.unknown}\` where a request was sent and not answered: it may still be carried out; if it was not, put "${notSent}" into the error`,
    );
  const misfit = unknown.find(({ code }) => code === "malformed");
  if (misfit !== undefined) yield wrong(`the answers do not fit the model: ${misfit.message}`, advice.answers);
  if (!writes.some(({ outcome }) => outcome === "info"))
    yield unused(
      `no write was indeterminate (\`${advice.unknown}\`), though nodes were stopped`,
      `check whether the client answers \`${advice.unknown}\` when its connection ends in mid-request, and whether it sends requests again by itself`,
    );
  if (!operations.some(({ outcome }) => outcome === "fail"))
    yield unused(
      "no operation definitely failed (`fail`)",
      "let the client answer `fail` where nothing was sent, where a read was not answered, and for refusals that the system documents as definite",
    );
}

function* ofFunctions(operations: readonly Operation[], { functions }: Observed["system"]): Generator<Finding> {
  const answered = operations.filter(({ outcome }) => outcome === "ok");
  const idle = functions.filter((name) => !answered.some((operation) => operation.function === name));
  for (const name of idle)
    yield operations.some((operation) => operation.function === name)
      ? wrong(`no \`${name}\` was ever answered`, "correct the client, or take it out of `functions`")
      : unused(
          `\`${name}\` was never asked for`,
          "another workload can ask for it, or one of your own: docs/library.md#write-a-workload",
        );
  const swaps = new Set(answered.filter((one) => one.function === "cas").map((one) => fieldOf(one.output, "status")));
  if (swaps.size > 0 && !swaps.has("ok"))
    yield wrong("no `cas` ever succeeded", 'answer `{ status: "ok", observed }` when the value was swapped');
  if (swaps.size > 0 && !swaps.has("mismatch"))
    yield unused("no `cas` ever reported a mismatch", 'answer `{ status: "mismatch", observed }` then, as an `ok`');
}

function* ofFaults({ faults, events, advice }: Observed): Generator<Finding> {
  const bypassed = faults.find(({ isBypassed }) => isBypassed)?.trouble;
  if (bypassed)
    yield unused(
      `no connection of the client could be broken: ${bypassed.why}`,
      "see docs/client-libraries.md#the-faults",
    );
  for (const { kind, targets, trouble, confirmedOn, isBypassed } of faults)
    if (trouble !== null && isBypassed !== true)
      yield wrong(
        `${kind} of ${targets.join(", ") || "its target"} was not seen to ${confirmedOn === null ? "take hold" : "end"}: ${trouble.why}`,
        advice.faults[kind] ?? "see docs/faults.md",
      );
  const ended = events.flatMap((event) =>
    event.type === "node" && event.what === "exited" && !event.expected ? [event.node] : [],
  );
  for (const node of new Set(ended))
    yield wrong(
      `${node} ended though nothing asked it to`,
      `see its log, nodes/${node}/log.txt of the run${advice.ended}`,
    );
}

/** Reports times above half of the declared limit: they are unsafe on a busy machine. */
function* ofTiming({ system: { timing }, bootMs, faults, events, advice }: Observed): Generator<Finding> {
  const spans = (kinds: readonly string[], from: "requested" | "healRequested", to: "confirmedOn" | "confirmedOff") =>
    faults.flatMap((fault) => {
      const began = fault[from];
      const ended = fault[to];
      return kinds.includes(fault.kind) && began !== null && ended !== null ? [(ended - began) / 1e6] : [];
    });
  const longestBootMs = Math.max(bootMs, ...spans(["kill", "terminate"], "healRequested", "confirmedOff"));
  if (longestBootMs > timing.bootTimeoutMs / 2)
    yield missing(
      `a node took up to ${seconds(longestBootMs)} to get ready, and ${advice.bootTimeout} is ${seconds(timing.bootTimeoutMs)}`,
      "declare at least twice as much",
    );
  const { stopTimeoutMs = 10_000 } = timing;
  const longestStopMs = Math.max(0, ...spans(["terminate"], "requested", "confirmedOn"));
  if (advice.stopTimeout !== null && longestStopMs > stopTimeoutMs / 2)
    yield missing(
      `a node took ${seconds(longestStopMs)} to stop, and ${advice.stopTimeout} is ${seconds(stopTimeoutMs)}`,
      "declare at least twice as much",
    );
  for (const event of events) {
    if (event.type !== "node" || event.what !== "leader-change") continue;
    const { from } = event.detail as { readonly from?: string };
    const lastFault = faults.findLast(
      ({ confirmedOn, targets }) =>
        confirmedOn !== null && confirmedOn < event.time && targets.some((name) => name === from),
    );
    const tookMs = (event.time - (lastFault?.confirmedOn ?? event.time)) / 1e6;
    if (tookMs <= 2 * timing.electionTimeoutMs + 1_000) continue;
    yield missing(
      `the next leader came ${seconds(tookMs)} after a fault, and ${advice.electionTimeout} is ${seconds(timing.electionTimeoutMs)}`,
      "declare how long an election takes: faults last for at least two of them",
    );
    break;
  }
}

/** What the broken connections of a trial run show about the client. The cluster was healthy then. */
export function* ofConnections(trial: {
  readonly events: readonly HistoryEvent[];
  readonly verdict: Pick<Verdict, "violations">;
}): Generator<Finding> {
  if (!trial.events.some((event) => event.type === "runner" && event.what === "broken-connection")) return;
  const broken = brokenConnections(History.of(trial.events));
  const ofNodes = trial.events.find((one) => one.type === "fault" && !isConnectionFault(one.kind));
  const healthyUntilNs = ofNodes?.type === "fault" ? ofNodes.time : Infinity;
  for (const violation of trial.verdict.violations) {
    const suspect = broken.find(({ operation }) => operation === violation.brokenConnection);
    if (suspect === undefined || (violation.timeNs ?? Infinity) > healthyUntilNs) continue;
    const { message, advice } = describeSuspect(suspect);
    yield {
      kind: "wrong",
      message: `a broken connection alone led to a violation (${violation.class}). ${message}`,
      advice,
    };
    return;
  }
  // A violation needs another client on the same key at that moment, and a trial is too short to count on that.
  const hidden = broken.filter(({ hit }) => hit.outcome === "ok" && !onlyReads(hit));
  for (const all of [hidden.filter(isRepeated), hidden.filter(isContinued)]) {
    if (all[0] === undefined) continue;
    const { message, advice } = describeSuspect(all[0]);
    yield {
      kind: "risky",
      message: `the client hid a broken connection in ${plural(all.length, "write")}. ${message}`,
      advice,
    };
  }
}
