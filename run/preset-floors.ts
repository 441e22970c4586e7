// Chooses the further floors of a run whose faults a seed draws, and explains those that do not apply.
import { fitsFewElections, presetFloors, type Fault, type FloorsBeyond, type PresetFloor } from "../nemesis/index.js";
import type { WorkloadOptions } from "../workloads/index.js";
import type { Floors } from "./plan.js";
import type { Test } from "./test.js";

/** Shorter or slower runs have no room for enough of everything. */
const leastTimeMs = 20_000;
const leastRatePerS = 100;
const leaderFloors: readonly PresetFloor[] = ["leader_changes_open", "sent_to_deposed"];

/**
 * Why lag is not compared with latency: nodes and runner share the processors.
 *
 * With six local nodes on two processors, the runner's p99 lag was 6 to 21 ms, and the median
 * latency 5 to 13 ms. With nodes at the lowest priority, lag was still 40 % of the latency. With
 * other work or containers, it reached 212 ms. Lag only must stay well below an election timeout.
 */
const sharedMachine =
  "the nodes share the runner's machine; its lag may be half an election timeout instead, see docs/test-strength.md";
const shareOfElectionTimeout = 0.5;
/** The store's limit. Systems with shorter timeouts get it too. */
const leastLagLimitMs = 250;

export const nodeIsUnknown = "the clients choose their nodes by themselves";

/** The nodes that faults strike. */
export const nodesOf = ({ groups }: Pick<WorkloadOptions, "groups">) =>
  groups.flatMap(({ members, spares = [] }) => [...members, ...spares]);

/** Returns each floor, or the reason why it does not apply. `deposingFaults` force a new leader. */
export function floorsOfPreset(
  { system, on, workload, nemesis }: Test,
  { timeLimitMs, ratePerS, groups }: Pick<WorkloadOptions, "timeLimitMs" | "ratePerS" | "groups">,
  faults: readonly Pick<Fault, "kind">[],
  deposingFaults: number,
): { readonly asked: Partial<Floors>; readonly notAsked: FloorsBeyond } {
  const { electionTimeoutMs } = system.timing;
  if (on.isVirtual === true) return noneOf("in virtual time, where a run is one of thousands");
  if (timeLimitMs < leastTimeMs) return noneOf(`the run is shorter than ${leastTimeMs / 1000} s`);
  if (ratePerS < leastRatePerS) return noneOf(`there are fewer than ${leastRatePerS} operations/s`);
  const why: Partial<Record<PresetFloor, string>> = {
    ...workload.floorsBeyond,
    ...nemesis?.floorsBeyond,
    max_runner_lag_share: sharedMachine,
  };
  if (system.electsLeaders !== true)
    for (const floor of leaderFloors) why[floor] ??= "the system does not say that it elects leaders";
  if (system.clientsRoute === true)
    for (const floor of ["node_share", "sent_to_deposed"] as const) why[floor] ??= nodeIsUnknown;
  if (nodesOf({ groups }).some((node) => system.servers?.includes(node) === false))
    why.sent_to_deposed ??= "a node that gets no clients may lead";
  if (!faults.some(({ kind }) => kind === "partition"))
    why.cut_links_proved ??= "the seed drew no fault that cuts links";
  const asked = Object.entries(presetFloors).filter(([name]) => why[name as PresetFloor] === undefined);
  const reachable = fitsFewElections({ timeLimitMs, electionTimeoutMs }) ? Math.max(1, deposingFaults) : faults.length;
  const few = Math.min(presetFloors.leader_changes_open, reachable);
  const changes = why.leader_changes_open === undefined ? { leader_changes_open: few } : {};
  const lag = { max_runner_lag_p99_ms: Math.max(leastLagLimitMs, shareOfElectionTimeout * electionTimeoutMs) };
  return { asked: { ...Object.fromEntries(asked), ...changes, ...lag }, notAsked: why };
}

function noneOf(why: string) {
  return { asked: {}, notAsked: Object.fromEntries(Object.keys(presetFloors).map((name) => [name, why])) };
}
