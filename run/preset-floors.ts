// Chooses the additional floors of a preset, and explains those that do not apply.
import type { FurtherFloors } from "../checker/index.js";
import { fitsFewElections, presetFloors, type FloorsBeyond, type PresetFloor } from "../nemesis/index.js";
import type { Workload } from "../workloads/index.js";
import type { Floors } from "./plan.js";

export interface PresetRun {
  /** Floors that the nemesis cannot promise, and why. */
  readonly beyondFaults: FloorsBeyond;
  /** Whether the schedule cuts any link. In some presets this depends on the seed. */
  readonly cutsLinks: boolean;
  /** Number of scheduled faults. Slow elections leave room for only a few. */
  readonly faults: number;
  /** How many of them force a new leader. */
  readonly deposingFaults: number;
  readonly isVirtual: boolean;
  readonly timeLimitMs: number;
  readonly ratePerS: number;
  readonly electsLeaders: boolean;
  readonly electionTimeoutMs: number;
  /** Floors that the load cannot promise, and why. */
  readonly beyondLoad: NonNullable<Workload["floorsBeyond"]>;
}

export interface AskedFloors {
  readonly asked: Partial<Pick<Floors, PresetFloor | "max_runner_lag_p99_ms">>;
  /** By floor: why it is not asked for. */
  readonly notAsked: Readonly<Partial<Record<PresetFloor, string>>>;
}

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
const noneDrawn = "the seed drew no fault that cuts links";

/** Returns each floor of the preset, or the reason why it does not apply. */
export function floorsOfPreset({
  beyondFaults,
  cutsLinks,
  faults,
  deposingFaults,
  isVirtual,
  timeLimitMs,
  ratePerS,
  electsLeaders,
  electionTimeoutMs,
  beyondLoad,
}: PresetRun): AskedFloors {
  if (isVirtual) return noneOf("in virtual time, where a run is one of thousands");
  if (timeLimitMs < leastTimeMs) return noneOf(`the run is shorter than ${leastTimeMs / 1000} s`);
  if (ratePerS < leastRatePerS) return noneOf(`there are fewer than ${leastRatePerS} operations/s`);
  const why: Partial<Record<PresetFloor, string>> = {
    ...beyondLoad,
    ...beyondFaults,
    max_runner_lag_share: sharedMachine,
  };
  if (!electsLeaders) for (const floor of leaderFloors) why[floor] ??= "the system does not say that it elects leaders";
  if (!cutsLinks) why.cut_links_proved ??= noneDrawn;
  const asked = Object.entries(presetFloors).filter(([name]) => why[name as PresetFloor] === undefined);
  const reachable = fitsFewElections({ timeLimitMs, electionTimeoutMs }) ? Math.max(1, deposingFaults) : faults;
  const few = Math.min(presetFloors.leader_changes_open, reachable);
  const changes = why.leader_changes_open === undefined ? { leader_changes_open: few } : {};
  const lag = { max_runner_lag_p99_ms: Math.max(leastLagLimitMs, shareOfElectionTimeout * electionTimeoutMs) };
  return {
    asked: { ...(Object.fromEntries(asked) satisfies Partial<FurtherFloors>), ...changes, ...lag },
    notAsked: why,
  };
}

function noneOf(why: string): AskedFloors {
  return { asked: {}, notAsked: Object.fromEntries(Object.keys(presetFloors).map((name) => [name, why])) };
}
