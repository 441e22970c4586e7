// Answers the one question that the checks between trials and the judge ask of a list of excuses (history/excuse.ts):
// does any of them cover this misbehaviour?
import { runnerEvents, type Excuse, type HistoryEvent, type JsonValue, type TimeNs } from "../../history/index.js";
import { causeOf, type Cause } from "./causes.js";
import { canonical } from "./values.js";

/** What the system has done, or what a check is about to require of it. */
export interface Misbehaviour {
  /** What an excuse must cover. */
  readonly needs: Excuse["covers"];
  /** When it became certain. Null if it may have come about at any moment. */
  readonly timeNs: TimeNs | null;
  /**
   * The nodes that may each have caused it. Without this list, only an excuse of the whole system counts: one damaged
   * node, for example, must not make a system give a wrong answer.
   */
  readonly nodes?: readonly string[] | undefined;
  readonly key?: JsonValue;
}

/** The first of the excuses that covers the misbehaviour, if any does. */
export function excuseFor(excuses: readonly Excuse[], misbehaviour: Misbehaviour): Excuse | undefined {
  const { needs, timeNs, nodes = [], key = null } = misbehaviour;

  return excuses.find((excuse) => {
    const { covers, from_ns: fromNs = -Infinity, to_ns: toNs = Infinity } = excuse;
    const isCovered = covers === needs || covers === "everything" || (covers === "lateness" && needs === "recovery");
    const isInPeriod = timeNs === null || (fromNs <= timeNs && timeNs <= toNs);
    const isOfNodes = excuse.nodes?.some((node) => nodes.includes(node)) ?? true;
    const isOfKey = excuse.keys?.some((excused) => canonical(excused) === canonical(key)) ?? true;
    return isCovered && isInPeriod && isOfNodes && isOfKey;
  });
}

/** Whether a node has an excuse of its own that still holds, so that a check must not require this of it. */
export function isNodeExcused(excuses: readonly Excuse[], node: string, needs: Excuse["covers"]): boolean {
  const ofNodes = excuses.filter(({ nodes }) => nodes !== undefined);
  return excuseFor(ofNodes, { needs, timeNs: Infinity, nodes: [node] }) !== undefined;
}

/** The excuses that the monitors of a run have recorded. */
export const recordedExcuses = (events: readonly HistoryEvent[]): readonly Excuse[] =>
  runnerEvents(events, "excuse").map(({ detail }) => detail);

/** A file may name any cause. One that Minos does not know counts as a failure of the infrastructure. */
export const causeOfExcuse = ({ cause }: Pick<Excuse, "cause">): Cause =>
  causeOf({ code: "infrastructure", cause: cause as Cause });
