// Handles a run whose system had not settled when the final reads began. A missing write may then
// still exist: on the disk of a node that is down, or in an unconfirmed log.
import { runnerEvents, type History } from "../../history/index.js";
import { withCommonestError } from "../common/errors.js";
import type { UnknownReason } from "../common/verdict.js";

/** A stall between paced faults does not count here, if the system has settled after the final heal. */
export function endsUnsettled({ others }: History): boolean {
  const stall = others.findLastIndex((one) => one.type === "runner" && one.what === "not-settled");
  return stall > others.findIndex((one) => one.type === "phase" && one.phase === "heal");
}

/** Why the system had not settled, or null if the run saw no such problem. */
export function notSettled(history: History): UnknownReason | null {
  const [event] = runnerEvents(history.others, "not-settled");
  if (event === undefined) return null;

  const { nodes, groups, waited_ms: forMs } = event.detail;
  const missing = [
    ...nodes.map((node) => `${node} answered nothing`),
    ...groups.map((group) => `group ${group} accepted no write`),
  ];
  const meanwhile = history.where(
    (index) => history.callNs(index) <= event.time && history.callNs(index) >= event.time - forMs * 1e6,
  );
  return {
    code: "not-settled",
    message: `the system had not settled ${forMs} ms after its last fault was over: ${missing.join(", ")}${withCommonestError(meanwhile)}`,
  };
}
