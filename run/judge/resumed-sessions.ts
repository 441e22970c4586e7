// A client that hands out a session token promises that its session keeps all guarantees on any new connection. If the
// client cannot keep that promise, a correct system looks wrong. So a violation that spans such a new connection says so.
import type { Verdict, Violation } from "../../checker/index.js";
import { runnerEvents, type History, type ResumedSession } from "../../history/index.js";
import { maxHints, withHint } from "./client-causes.js";

const advice =
  "If the client cannot keep the guarantees of a session after such a change, it must not return a session token (docs/clients.md#sessions).";

/** Adds a hint to the first violations in which a session has moved or reconnected between two of the operations. */
export function withResumedSessions(verdict: Verdict, history: History): Verdict {
  const resumptions = runnerEvents(history.others, "resumed-session").map(({ detail }) => detail);

  const violations = verdict.violations.map((violation, position) => {
    const within = position < maxHints ? resumptions.filter((resumed) => isWithin(resumed, violation, history)) : [];
    // A move is the likelier cause, because a new connection to the same node finds the same replica.
    const resumed = within.findLast(({ moved_from }) => moved_from !== undefined) ?? within.at(-1);
    if (resumed === undefined) return violation;
    return withHint(violation, `Possible cause: ${describe(resumed, history)}. ${advice}`);
  });
  return { ...verdict, violations };
}

/** Whether the violation has operations of this session from both before and after the new connection. */
function isWithin({ operation }: ResumedSession, { operations }: Violation, history: History): boolean {
  const ofSession = operations.filter((index) => history.session(index) === history.session(operation));
  return ofSession.some((index) => index < operation) && ofSession.some((index) => index >= operation);
}

function describe({ operation, moved_from: from }: ResumedSession, history: History): string {
  const node = history.node(operation);
  const target = node === null ? "" : ` to ${node}`;
  const change = from === undefined ? `reconnected${target}` : `moved from ${from}${target}`;
  const seconds = (history.callNs(operation) / 1e9).toFixed(3);
  return `the session of process ${history.at(operation)?.process} had ${change} at ${seconds} s`;
}
