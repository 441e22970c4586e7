// After a fault, a run waits until the system has *settled*: each node answers, and each group accepts a write. If that
// wait times out, the runner records `not-settled`. The final reads then prove no loss, because a write that they miss
// may still exist: on the disk of a node that is down, or in a log that is not yet committed.
import { runnerEvents, type History } from "../../history/index.js";
import { withCommonestError } from "../common/errors.js";
import type { UnknownReason } from "../common/verdict.js";

/** Whether the wait after the final heal timed out. An earlier time-out, between two faults, does not count here. */
export function endsUnsettled({ others }: History): boolean {
  const lastTimeout = others.findLastIndex((event) => event.type === "runner" && event.what === "not-settled");
  const finalHeal = others.findIndex((event) => event.type === "phase" && event.phase === "heal");
  return lastTimeout > finalHeal;
}

const maxNamedKeys = 3;

/** Why the system had not settled, or null if the run saw no such problem. */
export function whyNotSettled(history: History): UnknownReason | null {
  const [event] = runnerEvents(history.others, "not-settled");
  if (event === undefined) return null;

  const { nodes, groups, keys = [], waited_ms: waitedMs } = event.detail;
  const problems = [
    ...nodes.map((node) => `${node} had not recovered`),
    ...groups.map((group) => `group ${group} accepted no write`),
    ...keys.slice(0, maxNamedKeys).map((key) => `key ${key} accepted no write`),
  ];
  const callsDuringWait = history.where(
    (index) => history.callNs(index) <= event.time && history.callNs(index) >= event.time - waitedMs * 1e6,
  );
  return {
    code: "not-settled",
    message: `the system had not settled ${waitedMs} ms after its last fault was over: ${problems.join(", ")}${withCommonestError(callsDuringWait)}`,
  };
}
