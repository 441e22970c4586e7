// Finds acknowledged values that a recovered node answers only with errors.
//
// A store that has lost a value, and notices that, returns no wrong answer: it says "checksum mismatch". No model of
// consistency objects to an error, but to the user the value is lost all the same. A read that fails is a symptom if
//
// - a write of its key was acknowledged, and such reads have worked through this node before;
// - the node serves other requests, so that it is not just down or cut off;
// - the read never succeeded again, although the final reads repeated it.
//
// A new write would repair the key and hide the loss, so a real run keeps its load from overwriting such a key
// (run/execute/read-before-write.ts). That is not possible for every workload. A key that only a write has repaired
// then gets a warning, because its errors may as well have ended by themselves.
import { plural } from "../../common/index.js";
import type { History, JsonValue, TimeNs } from "../../history/index.js";
import { lackedProcess, nodeEvents, runnerEvents, transactionFunction } from "../../history/index.js";
import { isRefusedCas, keysOf, keysWritten } from "../common/access.js";
import { withCommonestError } from "../common/errors.js";
import { canonical, firstOfEach } from "../common/values.js";
import { isOutOfService } from "./progress.js";
import { firstTryNs, outlastsBound, Streaks, type Streak } from "./streaks.js";
import { describeKeys, firstFaultNs, symptomOfStreaks, type RecoveringRun, type Symptom } from "./symptom.js";

/** The reads of one key with one function through one node. The node is null if any node may answer for all. */
interface Read {
  readonly node: string | null;
  readonly function: string;
  readonly key: JsonValue;
}

/** Fewer errors than this are no symptom. */
const minTries = 3;

/** Finds the nodes that cannot read some of their keys at the end of the run. Each gets at most one symptom. */
export function findUnreadable(run: RecoveringRun, skippedGroups: ReadonlySet<number>): readonly Symptom[] {
  const symptoms = [...ofWorkloadKeys(run, skippedGroups), ...ofKeysWrittenOnce(run, skippedGroups)];
  const certainFirst = symptoms.toSorted((left, right) => Number(left.doubt !== null) - Number(right.doubt !== null));
  return firstOfEach(certainFirst, ({ node }) => String(node));
}

type SymptomOfNode = Symptom & Pick<Read, "node">;

function ofWorkloadKeys(run: RecoveringRun, skippedGroups: ReadonlySet<number>): readonly SymptomOfNode[] {
  const { history } = run;
  const isFailedFinalRead = (index: number): boolean =>
    history.phase(index) === "final-read" && history.outcome(index) !== "ok";
  if (history.count(isFailedFinalRead) < minTries) return [];

  const { streaks, acknowledged, workingReads, lastServedNs } = followReads(run);
  const isSymptom = (streak: Streak<Read>): boolean => {
    const { node, key } = streak.subject;
    if (streak.tries.length < minTries || !streak.tries.some(isFailedFinalRead)) return false;
    if (skippedGroups.has(run.groupOfKey(key)) || (node !== null && !mustAnswer(node, run))) return false;

    // A read without a key, such as that of all balances, shows all that was written.
    const hasValue = key === null ? acknowledged.size > 0 : acknowledged.has(canonical(key));
    const servesOthers = (lastServedNs.get(node) ?? -1) > firstTryNs(streak, history);
    return hasValue && servesOthers && workingReads.has(idOfFunction(streak.subject));
  };

  return [...Map.groupBy(streaks.open.filter(isSymptom), ({ subject }) => subject.node)].map(([node, ofNode]) => {
    const keys = ofNode.map(({ subject }) => subject.key);
    const symptom = symptomOfStreaks(describeProblem(node, keys), ofNode, run);
    const hasLasted = ofNode.some((streak) => outlastsBound(streak, history, run));
    const doubt = symptom.doubt ?? (hasLasted ? null : triedTooShortly);
    return { ...symptom, shape: "reads", node, key: keys[0] ?? null, doubt };
  });
}

/** Some runs also have keys that nothing overwrites. Their reads are not in the history, which has only a summary. */
function ofKeysWrittenOnce(run: RecoveringRun, skippedGroups: ReadonlySet<number>): readonly SymptomOfNode[] {
  const { history, boundMs, clientsRoute = false } = run;

  return runnerEvents(history.others, "unreadable-keys").flatMap(({ time, detail }) => {
    const { tries, tried_ms: triedMs, error } = detail;
    const node = clientsRoute ? null : detail.node;
    const keys = detail.keys.filter((key) => !skippedGroups.has(run.groupOfKey(key)));
    const isFinalAnswer = (index: number): boolean =>
      history.phase(index) === "final-read" && history.outcome(index) === "ok" && history.node(index) === node;
    if (keys.length === 0 || tries < minTries || lackedProcess(error ?? "")) return [];
    if (history.count(isFinalAnswer) === 0 || (node !== null && !mustAnswer(node, run))) return [];

    const lastError = error === null ? "" : `; the last ended with "${error}"`;
    const effort = `${plural(tries, "try", "tries")} in ${(triedMs / 1000).toFixed(1)} s without a fault${lastError}`;
    const withoutFault = firstFaultNs(run) === Infinity ? "no fault came before it" : null;
    const doubt = withoutFault ?? (triedMs >= boundMs ? null : triedTooShortly);
    const seen = `${describeProblem(node, keys)} (${effort})`;
    return [{ shape: "reads", node, seen, key: keys[0] ?? null, tries: [], deadlineNs: time, doubt } as const];
  });
}

const triedTooShortly = "no key was tried for the whole recovery bound";

function describeProblem(node: string | null, keys: readonly JsonValue[]): string {
  const subject = node === null ? "the system" : `node ${node}`;
  return `${subject} served other requests, but no read of the written ${describeKeys(keys)}`;
}

const mustAnswer = (node: string, run: RecoveringRun): boolean =>
  run.nodes?.includes(node) !== false && !isOutOfService(node, run);

const idOfFunction = ({ node, function: name }: Omit<Read, "key">): string => `${node} ${name}`;

/** The node through which an operation counts. Null if an answer of any node is enough. */
const nodeOf = (index: number, { history, clientsRoute, onlyLeaderServes }: RecoveringRun): string | null =>
  clientsRoute === true || onlyLeaderServes === true ? null : history.node(index);

/** Goes through all completions, and gathers the streaks of reads with what is needed to judge them. */
function followReads(run: RecoveringRun) {
  const { history, setup } = run;
  const streaks = new Streaks<Read>(history, run);
  /** The canonical texts of the keys that have an acknowledged write. */
  const acknowledged = new Set<string>();
  /** The functions that have read something through a node, by `idOfFunction`. */
  const workingReads = new Set<string>();
  const lastServedNs = new Map<string | null, TimeNs>();

  for (const index of completions(history, 0)) {
    const operation = history.at(index);
    if (operation === undefined) continue;
    const node = nodeOf(index, run);
    const isOk = operation.outcome === "ok";
    const isPassive = setup?.declared?.passive?.includes(operation.function) === true;
    if (isOk && !isPassive) lastServedNs.set(node, history.completedNs(index));

    const written = keysWritten(operation, setup?.declared?.reads);
    if (isOk && !isRefusedCas(operation)) for (const key of written) acknowledged.add(canonical(key));
    if (written.length > 0) continue;

    for (const key of keysOf(operation)) {
      const read = { node, function: operation.function, key };
      if (isOk) workingReads.add(idOfFunction(read));
      streaks.add(`${idOfFunction(read)} ${canonical(key)}`, read, index);
    }
  }
  return { streaks, acknowledged, workingReads, lastServedNs };
}

/** The indices of the operations that completed at or after a time, in the order of their completions. */
function* completions(history: History, fromNs: TimeNs): Generator<number> {
  for (let position = 0, end = history.events.length; position < end; position++) {
    const index = history.completedBy(position);
    if (index >= 0 && history.completedNs(index) >= fromNs) yield index;
  }
}

/**
 * What one node has answered for the keys of one group, since the latest start of any node. The groups are kept apart,
 * because a node may serve one of them while another has no leader.
 */
interface SinceStart {
  /** Whether the node's latest operation on this group succeeded. */
  isServing: boolean;
  /** The numbers of the keys that it has read. */
  readonly readable: Set<number>;
  /** For each other key, the reads that failed while the node was serving, and whether a write came after them. */
  readonly refused: Map<number, { readonly reads: number[]; isOverwritten: boolean }>;
}

/** A key gets a warning after this many errors, because one may come from a connection that a restart has broken. */
const minErrorsOfWarning = 2;

/** Warns of the keys that a serving node could not read after a restart, until the load overwrote them. */
export function warnOfOverwrittenErrors(run: RecoveringRun): readonly string[] {
  const { history, setup } = run;
  const startsNs = nodeEvents(history.others, "started").map(({ time }) => time);
  if (startsNs[0] === undefined || history.hasFunction(transactionFunction)) return [];

  const groups = new Map<number, Map<string | null, SinceStart>>();
  const groupByKey: number[] = [];
  const hidden: number[] = [];
  for (const index of completions(history, startsNs[0])) {
    while ((startsNs[0] ?? Infinity) <= history.completedNs(index)) {
      startsNs.shift();
      groups.clear();
    }

    // An operation for which the client had no process has not reached the node, and so says nothing about it.
    const isOk = history.outcome(index) === "ok";
    if (!isOk && lackedProcess(history.at(index)?.error ?? "")) continue;

    const key = history.keyNumber(index);
    groupByKey[key] ??= run.groupOfKey(history.keys[key] ?? null);
    const nodes = groups.getOrInsertComputed(groupByKey[key], () => new Map<string | null, SinceStart>());
    const node = history.node(index);
    const since = nodes.getOrInsertComputed(node, () => ({
      isServing: false,
      readable: new Set(),
      refused: new Map(),
    }));
    const request = { function: history.function(index), key: null, input: null };

    if (keysWritten(request, setup?.declared?.reads).length > 0) {
      const refusals = isOk ? [...nodes.values()].flatMap(({ refused }) => refused.get(key) ?? []) : [];
      for (const refusal of refusals) refusal.isOverwritten = true;
    } else if (isOk) {
      const refusal = since.refused.get(key);
      if (refusal?.isOverwritten === true && refusal.reads.length >= minErrorsOfWarning) hidden.push(...refusal.reads);
      since.refused.delete(key);
      since.readable.add(key);
    } else if (since.isServing && !since.readable.has(key) && (node === null || mustAnswer(node, run))) {
      const refusal = since.refused.getOrInsertComputed(key, () => ({ reads: [], isOverwritten: false }));
      refusal.reads.push(index);
      refusal.isOverwritten = false;
    }
    since.isServing = isOk;
  }
  if (hidden.length === 0) return [];

  const reads = hidden.flatMap((index) => history.at(index) ?? []);
  const keys = [...new Map(reads.map(({ key }) => [canonical(key), key])).values()];
  return [
    `After a restart, a node that served other requests answered no read of ${describeKeys(keys)} until the load wrote there again${withCommonestError(reads)}. Either these keys were only out of service for a while, or the node had lost their values. The history cannot tell which.`,
  ];
}
