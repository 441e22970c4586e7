// Estimates how long drawn faults will take. The generator needs that to share the time among the families, and to know
// when it has drawn enough for a run.
import type { ScheduleLimits } from "../check-schedule.js";
import { builtInKinds, definitionOf, needsOf, type Fault } from "../faults/index.js";
import type { Sequence, Step } from "../trial.js";

/** The least time that any system needs for a sequence and its recovery. */
const minMsPerSequence = 400;
/** A system states how long a boot may take at worst. A usual restart takes about this share of that time. */
const restartShareOfBootTimeout = 1 / 25;
/** A sequence that scales with elections, or waits for a platform, may take only this share of its expected time. */
const shortestShareOfScaled = 0.25;

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

const platformMsOf = ({ kind }: Step): number | undefined => builtInKinds().get(kind)?.platformMs;

const waitsForPlatform = (step: Step): boolean => platformMsOf(step) !== undefined;

/** The limit of a step that waits for a platform is generous, and about half of it is used. */
function endMsOnPlatform(step: Step): number {
  const { start_ms = 0, for_ms, until, linger_ms = 0 } = step;
  const lengthMs = until === undefined ? for_ms : for_ms / 2 + linger_ms;
  return start_ms + lengthMs + (platformMsOf(step) ?? 0);
}

/** The expected time from the moment at which a sequence is due to its end. */
function expectedMsOf({ steps, quiet_before_ms: quietMs = 0 }: Sequence): number {
  if (steps.some(waitsForPlatform)) return quietMs + Math.max(...steps.map(endMsOnPlatform));

  const endsMs = steps.map(({ start_ms = 0, for_ms }) => start_ms + for_ms);
  // A step that lasts until there is a new leader postpones the later steps. It mostly ends long before its limit.
  const waitsMs = steps.map(({ until, for_ms }) => (until === undefined ? 0 : for_ms / 3));
  return quietMs + Math.max(...endsMs) + sum(waitsMs);
}

/** The least time that these sequences take on the fastest system. */
export function shortestMsOf(sequences: readonly Sequence[]): number {
  const lengthsMs = sequences.map((sequence) => {
    const mayBeShorter = sequence.election_ms !== undefined || sequence.steps.some(waitsForPlatform);
    const share = mayBeShorter ? shortestShareOfScaled : 1;
    return Math.max(minMsPerSequence, share * expectedMsOf(sequence));
  });
  return sum(lengthsMs);
}

/** The usual time of these sequences, with their restarts and recoveries. */
export function estimatedMsOf(sequences: readonly Sequence[], limits: ScheduleLimits): number {
  const { system, kinds, electionTimeoutMs } = limits;
  const restartMs = restartShareOfBootTimeout * system.timing.bootTimeoutMs;
  const restarts = (fault: Fault): boolean =>
    needsOf(fault, kinds).some((name) => ["kill", "terminate", "power-cut", "change-members"].includes(name));
  const mayDeposeLeader = (fault: Fault): boolean =>
    definitionOf(fault, kinds).layer !== "clients" && !("target" in fault && fault.target.by === "follower");

  let totalMs = 0;
  for (const sequence of sequences) {
    totalMs += minMsPerSequence + expectedMsOf(sequence);
    if (sequence.steps.some(restarts)) totalMs += restartMs;
    // The times of an exact sequence already include its elections.
    if (sequence.exact !== true && sequence.steps.some(mayDeposeLeader)) totalMs += electionTimeoutMs;
  }
  return totalMs;
}
