// Decides whether the sign of a known bug belongs to a certain failure: to the end of a process, or to an outage.
//
// A sign somewhere in a run proves little, because a node may get over a known error and then fail in a new way:
//
//   n1   |- life 1 ---x  |- life 2: "warming up", then serves --x  |- life 3: "deadlock" ... ✗ not recovered
//
// So the sign must come from the node that fails, in the life in which it fails. For an end, it must be a part of the
// last exception (common/last-exception.ts). For an outage, an error must be among the last that the clients got.
import { groupBy, hasSurvivedLastWords, lastWordsOf } from "../../checker/index.js";
import { isChatter, lastExceptionIn } from "../../common/index.js";
import type { History, NodeEvent, TimeNs } from "../../history/index.js";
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
    for (const [node, ofNode] of groupBy(calls, (index) => history.node(index))) {
      const lifeNs = this.#startOfLife(node);
      const ofLife = ofNode.filter((index) => history.callNs(index) >= lifeNs);
      if (ofLife.length > 0) this.#answersByNode.set(node, this.#lastAnswersTo(ofLife));
    }
  }

  /** Whether the clients of a failing node have lately got such an error. */
  hasError(pattern: RegExp): boolean {
    return [...this.#answersByNode.values()].some(({ errors }) => errors?.some((error) => pattern.test(error)));
  }

  /**
   * Whether the sign comes from the present life of a node that fails, at most `withinNs` before that node last served.
   * A node without clients may be behind any outage, as a database is behind that of its application.
   */
  hasSign({ node, timeNs }: Sign, withinNs: number): boolean {
    if (timeNs < this.#startOfLife(node) || timeNs > this.atNs + readLagNs) return false;
    if (this.replica !== undefined) return node === this.replica;

    const answers = this.#answersByNode.get(node);
    if (answers === undefined) return true;
    if (answers.errors !== null) return timeNs >= answers.servedNs - withinNs;

    // If all nodes answer, as beside work that is overdue, the clients cannot tell which of them fails.
    return [...this.#answersByNode.values()].every(({ errors }) => errors === null);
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

    const failing = [...groupBy(calls, (index) => history.function(index)).values()].flatMap((ofFunction) => {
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
