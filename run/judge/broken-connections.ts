// What a run has seen of the connections that it broke, and what that says about a violation.
import {
  canonical,
  runnerEvents,
  type BrokenConnection,
  type History,
  type HistoryEvent,
  type Operation,
} from "../../history/index.js";
import { faultSpans, type NotTested, type Violation } from "../../checker/index.js";
import { isConnectionFault } from "../../nemesis/index.js";
import { onlyReads } from "../../workloads/index.js";

/** A broken connection with its operation. */
export type Suspect = BrokenConnection & { readonly hit: Operation };

/** The newest evidence for each operation whose connection was broken, in the order of the breaks. */
export function brokenConnections(history: History): readonly Suspect[] {
  const details = runnerEvents(history.others, "broken-connection").map(({ detail }) => detail);
  return [...new Map(details.map((one) => [one.operation, one])).values()].flatMap((one) => {
    const hit = history.at(one.operation);
    return hit === undefined ? [] : { ...one, hit };
  });
}

/** A run with other faults can be valid although its clients went around the relays, and then it says so. */
export function notTestedIfBypassed(events: readonly HistoryEvent[]): readonly NotTested[] {
  const why = faultSpans(events).find(({ isBypassed }) => isBypassed)?.trouble?.why;
  const topic = "broken connections, because the client did not get through its relay";
  return why === undefined
    ? []
    : [{ id: "bypassed-relays", topic, message: `A fault of connections had no effect: ${why}.` }];
}

/** A break explains only what follows soon. A system's own bug would otherwise find an old break to hide behind. */
const nearNs = 3e9;

/** Whether the server may have carried out the request that was hit. */
export const hasArrived = ({ how, answered_late }: BrokenConnection): boolean =>
  how === "request-held" ? answered_late === true : !["request-lost", "closed-while-idle"].includes(how);

/** Whether the client has repeated a request, or all of them, that the server got too. */
export const isRepeated = (one: BrokenConnection): boolean =>
  hasArrived(one) && (one.sent_again || one.started_again) && one.how !== "closed-after-answer";

/** The broken connection that most likely caused the violation. A client that answered `info` and sent nothing again has hidden none. */
export function suspectOf(violation: Violation, broken: readonly Suspect[], history: History): Suspect | undefined {
  const { operations, related = [], writes = [], key, timeNs } = violation;
  const named = new Set([...operations, ...related, ...writes]);
  if (named.size === 0) return undefined;
  const calls = [...named].map((index) => history.callNs(index));
  const firstNs = calls.reduce((a, b) => Math.min(a, b));
  const lastNs = calls.reduce((a, b) => Math.max(a, b), timeNs ?? 0);
  // A fault of the nodes explains what follows it better, unless a write of the violation was repeated.
  const ofNodes = faultSpans(history.others).filter(({ kind }) => !isConnectionFault(kind));
  const isOvertaken = ({ callNs }: Operation): boolean =>
    ofNodes.some(
      ({ requested, confirmedOff }) => (requested ?? Infinity) < lastNs && (confirmedOff ?? Infinity) > callNs,
    );
  const scoreOf = (one: Suspect): number => {
    const { hit } = one;
    const isRead = onlyReads(hit);
    const isHidden = hit.outcome === "ok" || (!isRead && (hit.outcome === "fail" ? hasArrived(one) : isRepeated(one)));
    const isOnKey = hit.key === null || key === null || canonical(hit.key) === canonical(key);
    const isNear = hit.callNs >= firstNs - nearNs && hit.callNs <= lastNs;
    // The client had no more use for that connection.
    if (one.how === "closed-after-answer" && one.later_requests === 0) return 0;
    if (isOvertaken(hit) && !(named.has(hit.index) && isRepeated(one))) return 0;
    // A late answer passes for that of a later operation, on any key.
    if (!isHidden) return one.reused === true && isNear && lingersInto(hit, named, history) ? 1 : 0;
    if (!named.has(hit.index) && (isRead || !isOnKey || !isNear)) return 0;
    return (named.has(hit.index) ? 4 : 2) + (isRead || one.how === "closed-while-idle" ? -1 : isRepeated(one) ? 3 : 2);
  };
  const scored = broken.map((one) => ({ one, score: scoreOf(one) })).filter(({ score }) => score > 0);
  return scored.toSorted((a, b) => a.score - b.score).at(-1)?.one;
}

/** Whether one of the named operations went to the same node soon after this one had given up. */
const lingersInto = (hit: Operation, named: ReadonlySet<number>, history: History): boolean =>
  [...named].some((index) => {
    const afterNs = history.callNs(index) - history.completedNs(hit.index);
    return history.node(index) === hit.node && afterNs > 0 && afterNs < nearNs;
  });

function whatMinosDid({ how, request, answered_late }: BrokenConnection): string {
  const late = answered_late === true ? "; the server got it after that client's next write, and answered" : "";
  return {
    "answer-lost": `dropped the server's answer to its request ${request}, and closed the connection`,
    "request-lost": `closed the connection in place of its request ${request}`,
    "closed-after-answer": `closed the connection after the answer to its request ${request}`,
    "closed-while-idle": "had closed the idle connection before it",
    "request-held": `held its request ${request} back, and closed the connection${late}`,
    "request-withheld": `let the link go silent at its request ${request}, and delivered that later`,
    "answer-withheld": `let the link go silent at the answer to its request ${request}, and delivered that later`,
  }[how];
}

/** Whether the client has carried on in the middle of an operation, as if the new connection were the old one. */
export const isContinued = (one: BrokenConnection): boolean =>
  one.request > 0 && one.later_requests > 0 && one.new_connections > 0 && !one.started_again && !isRepeated(one);

/** What the client did after the break, and what to change. */
function whatFollowed(one: Suspect): readonly [seen: string, advice: string] {
  const { outcome } = one.hit;
  const said = `reported \`${outcome}\``;
  if (isRepeated(one))
    return [
      `${one.sent_again ? "sent the same request again" : "started the operation again"} and ${said}, so it may have taken effect twice`,
      "unless the system promises to recognize a repeated request, turn the library's retries off; if they are off, avoid the helper that repeats by itself",
    ];
  if (isContinued(one))
    return [
      `went on over a new connection without starting again, and ${said}`,
      one.how === "closed-after-answer" || !hasArrived(one)
        ? "a transaction or a watched key ends with its connection, so turn the library's reconnects off, or make the operation one request"
        : "the server had that request too, so turn the library's retries and reconnects off",
    ];
  if (outcome === "fail" && !onlyReads(one.hit) && hasArrived(one))
    return [`${said}, although the server got the request`, "report this error as indeterminate"];
  if (outcome !== "ok")
    return [
      "gave up but kept the connection, so a later operation may have taken that answer for its own",
      "drop the connection after a time-out",
    ];
  return [
    said,
    "check that it sets a new connection up like the first, and reports no success without the server's answer",
  ];
}

/** Which connection broke during which operation and what became of it, in two sentences; and the advice, as a clause. */
export function describeSuspect(one: Suspect): { readonly message: string; readonly advice: string } {
  const { function: name, process, node, callNs } = one.hit;
  const operation = `the ${name} of process ${process}${node === null ? "" : ` through ${node}`} at ${(callNs / 1e9).toFixed(3)} s`;
  const [seen, advice] = whatFollowed(one);
  return { message: `In ${operation}, Minos ${whatMinosDid(one)}. The client ${seen}.`, advice };
}
