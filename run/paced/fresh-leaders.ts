// A system may serve under a new leader before the statuses show it. The next fault would then hit the old one.
import type { Runtime } from "../../cluster/index.js";
import type { StatusWatch } from "../status-watch.js";

export type Leaders = Pick<StatusWatch, "groups" | "leaderOf" | "statusOf">;

/** Each node is asked for its status at least twice in this time. */
const limitMs = 1_000;
const pollEveryMs = 10;

/** Waits while a majority names a leader that does not name itself. It gives up quietly. */
export async function untilLeadersAreFresh(
  { groups, leaderOf, statusOf }: Leaders,
  runtime: Pick<Runtime, "nowMs" | "delay">,
  signal: AbortSignal,
): Promise<void> {
  const isStale = ({ group }: { readonly group: number }): boolean => {
    const leader = leaderOf(group);
    return leader !== null && statusOf(leader, group)?.leader !== leader;
  };
  const giveUpMs = runtime.nowMs() + limitMs;
  while (groups().some(isStale) && runtime.nowMs() < giveUpMs && !signal.aborted)
    await runtime.delay(pollEveryMs, signal);
}
