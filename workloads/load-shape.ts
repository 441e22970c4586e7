// The shape of a load: when operations are due, and which keys they go to. This file declares the options that decide
// the shape, and turns their values into a source of arrivals (arrivals.ts) and a function that picks keys.
import * as v from "valibot";
import type { Random } from "../common/index.js";
import type { JsonValue } from "../history/index.js";
import { OpenLoop, ClosedLoop, Saturation, type ArrivalSource, type RateAt } from "./arrivals.js";
import { oneOf, valueOf, wholeNumber, type OptionDeclaration } from "./options.js";
import type { WorkloadOptions } from "./workload.js";

const maxPhases = 100;

/** The phases of a load. `rate` is a factor of the plan's rate; 0 is a pause. */
const phasesSchema = v.array(
  v.strictObject({
    for_ms: v.pipe(v.number(), v.minValue(1)),
    rate: v.pipe(v.number(), v.minValue(0), v.maxValue(1000)),
  }),
);

function phasesProblem(value: JsonValue): string | null {
  if (!Array.isArray(value) || value.length > maxPhases) return `is not a list of at most ${maxPhases} phases`;
  if (!v.is(phasesSchema, value)) return "has a phase that is not {for_ms, rate}: a length and a factor from 0 to 1000";
  if (value.length > 0 && value.every(({ rate }) => rate === 0)) return "has no phase with a rate above 0";
  return null;
}

/** Options that every generated load has. */
export const shapeOptions = [
  oneOf(
    "loop",
    ["open", "closed"],
    "With `open`, the seed decides when operations start, even if the system is slow. With `closed`, each " +
      "client waits for its answer, pauses, and then sends its next request.",
  ),
  oneOf(
    "key_distribution",
    ["uniform", "zipf", "hot"],
    "With `uniform`, all keys are used equally often. With `zipf`, the second key is used half as often as the " +
      "first, the third a third as often, and so on. With `hot`, four of five operations go to the first tenth of " +
      "the keys.",
  ),
  {
    name: "phases",
    default: [],
    meaning:
      "This list of phases varies the rate, and repeats during the load. Each `rate` is a factor of the plan's " +
      "rate. For example, `[{for_ms: 2000, rate: 3}, {for_ms: 1000, rate: 0}]` triples the rate for two seconds, " +
      "and then pauses for one.",
    problem: phasesProblem,
  },
] as const satisfies readonly OptionDeclaration[];

/** The highest value of the option `burst`. */
const maxInBurst = 20;

/** For loads that can send several operations to one key at once. */
export const burstOption = wholeNumber(
  "burst",
  1,
  [1, maxInBurst],
  "This many operations start at the same moment on one key, from different clients. The rate stays the same. " +
    "Bursts need an open loop.",
);

/**
 * Returns the rate over time for phases that repeat in a cycle. Without phases the rate is constant, and this is null.
 */
function rateOf(phases: v.InferOutput<typeof phasesSchema>): RateAt | null {
  if (phases.length === 0) return null;
  const cycleMs = phases.reduce((sum, { for_ms }) => sum + for_ms, 0);
  return (atMs) => {
    const cycle = Math.floor(atMs / cycleMs);
    let endMs = cycle * cycleMs;
    for (const { for_ms, rate } of phases) {
      endMs += for_ms;
      if (atMs < endMs) return { factor: rate, untilMs: endMs };
    }
    // Only a rounding error leads here: the time is at the very end of a cycle, so the next cycle begins.
    return { factor: phases[0]?.rate ?? 1, untilMs: endMs + (phases[0]?.for_ms ?? cycleMs) };
  };
}

/** Creates the arrivals that the options describe, `burst` at a time. */
export function arrivalsOf(random: Random, options: WorkloadOptions, burst = 1): ArrivalSource {
  const { ratePerS, timeLimitMs, concurrency, own: values } = options;
  const rate = rateOf(v.parse(phasesSchema, valueOf(shapeOptions, values, "phases")));
  if (ratePerS === Infinity) return new Saturation(rate, burst);

  if (valueOf(shapeOptions, values, "loop") === "closed") {
    const meanPauseMs = (1000 * concurrency) / ratePerS;
    return new ClosedLoop(random, meanPauseMs, concurrency, rate);
  }

  // The backlog is the queue of arrivals that wait for a free thread. With room for one arrival per thread, it is empty
  // again when each thread has finished one operation. So no arrival waits much longer than an operation takes.
  const maxBacklog = concurrency;
  return new OpenLoop(random, 1000 / ratePerS, timeLimitMs, maxBacklog, rate, burst);
}

/** In the distribution `hot`, this share of the keys is hot. The hot keys are the first in the list. */
const hotKeyShare = 0.1;
/** The share of the operations that go to a hot key. */
const hotOperationShare = 0.8;

/** Draws one of the items. */
export type Picker = <T>(random: Random, items: readonly T[]) => T;

const pickUniformly: Picker = (random, items) => random.pick(items);

const pickByZipf: Picker = (random, items) =>
  random.pickWeighted(items.map((item, rank) => [item, 1 / (rank + 1)] as const));

const pickMostlyHot: Picker = (random, items) => {
  const hotCount = Math.max(1, Math.floor(items.length * hotKeyShare));
  const cold = items.slice(hotCount);
  const picksHot = cold.length === 0 || random.chance(hotOperationShare);
  return random.pick(picksHot ? items.slice(0, hotCount) : cold);
};

/** Returns the picker for the option `key_distribution`. */
export function pickerOf(options: WorkloadOptions): Picker {
  const distribution = valueOf(shapeOptions, options.own, "key_distribution");
  if (distribution === "zipf") return pickByZipf;
  if (distribution === "hot") return pickMostlyHot;
  return pickUniformly;
}
