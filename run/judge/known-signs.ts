// Decides whether the sign of a known bug belongs to a certain failure: to the end of a process, or to an outage.
//
// A sign somewhere in a run proves little, because a node may get over a known error and then fail in a new way:
//
//   n1   |- life 1 ---x  |- life 2: "warming up", then serves --x  |- life 3: "deadlock" ... ✗ not recovered
//
// So the sign must come from the node that fails, in the life in which it fails. For an end, it must be a part of the
// last exception (common/last-exception.ts). For an outage, no other exception may have followed it, and an error must
// be among the last that the clients got.
import { hasSurvivedLastWords, lastWordsOf, type Violation } from "../../checker/index.js";
import { isAboutLostConnection, showsMistake } from "../../cluster/index.js";
import { isChatter, lastExceptionIn } from "../../common/index.js";
import { kindOfReason, nodeEvents, type History, type NodeEvent, type TimeNs } from "../../history/index.js";
import type { KnownBug, Sign } from "../prepare/known-bugs.js";

export type NodeEnd = NodeEvent<"exited" | "panic">;

export const isEnd = (event: NodeEvent): event is NodeEnd => event.what === "exited" || event.what === "panic";

/** Minos may read a line, or see a panic, this long after the node has written it. */
export const readLagNs = 1e9;

/** Whether the bug's line is a part of the last exception in these last words. */
export function hasLineOf({ line }: KnownBug, words: Parameters<typeof lastExceptionIn>[0]): boolean {
  // Other threads, and a server that a supervisor has started again, go on logging after the last words.
  const texts = lastExceptionIn(words).filter((text) => text === words.line || !isChatter(text));
  return texts.some((text) => line?.test(text) === true);
}

/** Whether a process has ended with the bug's line, and the node has not survived that line. */
export function hasEndedWith(bug: KnownBug, end: NodeEnd, history: History): boolean {
  const words = lastWordsOf(end);
  return words !== undefined && hasLineOf(bug, words) && !hasSurvivedLastWords(end, history);
}

/**
 * Whether a sign comes from the node that shows the wrong data, in the life in which it does. If the clients choose their
 * nodes themselves, Minos does not know that node. A violation without an operation, such as a divergence, shows in any node.
 */
export function isOfNodeThatShows(sign: Sign, violation: Violation, history: History): boolean {
  const { replica, culprit, operations, timeNs, checker } = violation;
  const operation = culprit ?? operations.at(-1);
  const node = replica ?? (operation === undefined ? undefined : history.node(operation));
  const mayBeAnyNode = node === undefined && checker !== "written-once";
  if (node !== sign.node && !mayBeAnyNode) return false;

  const exits = nodeEvents(history.others, "exited").filter((exit) => exit.node === sign.node);
  return !exits.some(({ time }) => sign.timeNs < time && time < (timeNs ?? Infinity));
}

/** Whether an exception that the node has survived is another one than the bug's, whose sign came at `signNs`. */
function isOtherException(bug: KnownBug, panic: NodeEvent<"panic">, signNs: TimeNs): boolean {
  const words = lastWordsOf(panic);
  // An outage breaks connections, whatever its cause is.
  if (words === undefined || hasLineOf(bug, words) || isAboutLostConnection(words.line, [])) return false;

  // A line that reports an error is often followed at once by the stack trace of that error.
  const followsAtOnce = panic.time - words.ms_ago * 1e6 <= signNs + readLagNs;
  const hasHandledBug = words.lines.some((text) => bug.line?.test(text) === true);
  return !followsAtOnce || hasHandledBug || showsMistake(words.line);
}

/** The calls to a node within this time before its last one show in which state it is. */
const lastCallsNs = 1e9;

/** How a node has answered the last calls in its life. */
interface LastAnswers {
  /** The errors of the functions that have mostly failed. Null if the node has served all functions. */
  readonly errors: readonly string[] | null;
  /** The last success of the function that has failed for the longest time. */
  readonly servedNs: TimeNs;
}

/** The state of the nodes at the moment at which a system has failed to recover. */
export class Outage {
  /** Only the nodes that have got calls are listed. The key is null if the clients choose their nodes themselves. */
  readonly #answersByNode = new Map<string | null, LastAnswers>();
  readonly #nodeEvents: readonly NodeEvent[];

  /** `replica` names the node that fails, if that is a replica which stays behind. */
  constructor(
    private readonly history: History,
    private readonly atNs: TimeNs,
    private readonly replica?: string,
  ) {
    this.#nodeEvents = history.others.filter((event) => event.type === "node").filter(({ time }) => time <= atNs);

    const calls = Array.from({ length: history.calledBy(atNs) }, (_, index) => index);
    for (const [node, ofNode] of Map.groupBy(calls, (index) => history.node(index))) {
      const lifeNs = this.#startOfLife(node);
      const ofLife = ofNode.filter((index) => history.callNs(index) >= lifeNs);
      if (ofLife.length > 0) this.#answersByNode.set(node, this.#lastAnswersTo(ofLife));
    }
  }

  /** Whether the clients of the failing nodes have lately got such an error. */
  hasError(pattern: RegExp): boolean {
    const withError = [...this.#answersByNode].filter(([, { errors }]) => errors?.some((error) => pattern.test(error)));
    return this.#standForAll(withError.map(([node]) => node));
  }

  /** Whether these signs of the bug show it in the nodes that fail. */
  hasSigns(bug: KnownBug, signs: readonly Sign[]): boolean {
    const fresh = signs.filter((sign) => this.#isOfFailingNode(sign, bug.withinNs) && !this.#isOutdated(sign, bug));
    if (this.replica !== undefined) return fresh.length > 0;

    // A node without clients may be behind any outage, as a database is behind that of its application.
    const nodes = fresh.map(({ node }) => node);
    return nodes.some((node) => !this.#answersByNode.has(node)) || this.#standForAll(nodes);
  }

  /**
   * Whether a bug in these nodes explains the whole outage. One node may bring all others down. But if some node still
   * serves, each of the others fails for a reason of its own.
   */
  #standForAll(nodes: readonly (string | null)[]): boolean {
    const failing = [...this.#answersByNode].filter(([, { errors }]) => errors !== null);
    if (nodes.length === 0) return false;
    if (failing.length === this.#answersByNode.size) return true;

    return failing.every(([node, { errors }]) => nodes.includes(node) || this.#areUsual(errors ?? []));
  }

  /** Whether the system has also given these errors before any fault, as a follower does that serves nobody. */
  #areUsual(errors: readonly string[]): boolean {
    const { history } = this;
    const faultNs = history.others.find((event) => event.type === "fault")?.time ?? -Infinity;
    const early = history.where((index) => history.completedNs(index) < faultNs && history.outcome(index) === "fail");
    const usualKinds = new Set(Array.from(early, ({ error }) => kindOfReason(error ?? "")));
    return errors.length > 0 && errors.every((error) => usualKinds.has(kindOfReason(error)));
  }

  /** Whether the sign comes from the present life of a node that may fail, at most `withinNs` before the outage began. */
  #isOfFailingNode({ node, timeNs }: Sign, withinNs: number): boolean {
    if (timeNs < this.#startOfLife(node) || timeNs > this.atNs + readLagNs) return false;
    if (this.replica !== undefined) return node === this.replica;

    // If all nodes answer, as beside work that is overdue, the clients cannot tell which of them fails.
    const failing = [...this.#answersByNode.values()].filter(({ errors }) => errors !== null);
    if (failing.length === 0) return true;

    const own = this.#answersByNode.get(node);
    return failing.some((answers) => (own ?? answers) === answers && timeNs >= answers.servedNs - withinNs);
  }

  /** Whether the node has logged another exception than the bug's since the sign. */
  #isOutdated({ node, timeNs }: Sign, bug: KnownBug): boolean {
    const panics = this.#nodeEvents.filter((event) => event.what === "panic");
    const later = panics.filter((panic) => panic.node === node && panic.expected && panic.time >= timeNs);
    return later.some((panic) => isOtherException(bug, panic, timeNs));
  }

  /**
   * The time of the exit before the node's last start, or for null, the latest such time of any node. The start itself
   * would be too late, because Minos may hear of it only after the node's first lines.
   */
  #startOfLife(node: string | null): TimeNs {
    const events = this.#nodeEvents.filter((event) => node === null || event.node === node);
    const start = events.findLast(({ what }) => what === "started");
    if (start === undefined) return -Infinity;

    const earlier = events.slice(0, events.indexOf(start));
    return earlier.findLast((event) => event.what === "exited" && event.node === start.node)?.time ?? -Infinity;
  }

  #lastAnswersTo(calls: readonly number[]): LastAnswers {
    const { history } = this;
    const isServed = (index: number): boolean =>
      history.outcome(index) === "ok" && history.completedNs(index) <= this.atNs + lastCallsNs;
    const sinceNs = history.callNs(calls.at(-1) ?? 0) - lastCallsNs;

    const failing = [...Map.groupBy(calls, (index) => history.function(index)).values()].flatMap((ofFunction) => {
      const lastCalls = ofFunction.filter((index) => history.callNs(index) >= sinceNs);
      const failed = lastCalls.filter((index) => !isServed(index));
      if (2 * failed.length <= lastCalls.length) return [];

      const lastServed = ofFunction.findLast(isServed);
      const errors = failed.flatMap((index) => history.at(index)?.error ?? []);
      return { errors, servedNs: lastServed === undefined ? -Infinity : history.callNs(lastServed) };
    });

    return {
      errors: failing.length === 0 ? null : failing.flatMap(({ errors }) => errors),
      servedNs: Math.min(...failing.map(({ servedNs }) => servedNs)),
    };
  }
}
