// Fills a load with rounds of rough faults. After each round the nodes get calm, to show what it has done to them.
import type { Plan } from "../../../cluster/index.js";
import { createRandom } from "../../../history/index.js";
import { anyFault, exile, patterns, type Round } from "./patterns.js";
import { triggersMax } from "../../triggers.js";

/** Options of a plan's nemesis. */
export const swarmOptions = {
  /** If true, a kill becomes a pause until some node keeps state in a file. */
  killsNeedFiles: "kills_need_files",
  /** The kinds of faults without which the run is unknown. */
  owedKinds: "owed_kinds",
} as const;

export interface RoughInput extends Pick<Round, "nodes" | "kinds" | "hopMs"> {
  readonly timeLimitMs: number;
  /** Each round takes one of these that is short enough, or else the first. */
  readonly beatsMs: readonly [number, ...number[]];
  /** The kinds that the user has named. Each is drawn at least once. */
  readonly named: readonly string[];
  /** The last round ends with the load, so no later request helps the nodes to converge. */
  readonly endsInFault: boolean;
  /** Each round is an exile. */
  readonly isPlain?: boolean;
}

/** The Raft paper suggests election timeouts of up to 300 ms. */
export const usualBeatMs = 300;
/** A round with the calm after it. A run of 20 s then has room for every pattern. */
export const roundBeats = 9.5;
const calmShare = 0.25;
/** In a very long run the beats get longer, because a plan holds only so many faults. */
const beatsAtMost = 4_000;

/** The same seed and input give the same faults and triggers. */
export function drawRough(seed: number, input: RoughInput): Omit<Plan["nemesis"], "name"> {
  const { timeLimitMs, beatsMs, kinds, named, endsInFault } = input;
  if (kinds.length === 0) return { faults: [], options: {} };
  const random = createRandom(seed, "rough faults");
  const rounds: Round[] = [];
  for (let fromMs = Math.round(Math.min(2 * beatsMs[0], timeLimitMs / 5)); fromMs < timeLimitMs;) {
    const fitting = random.shuffle(beatsMs).find((ms) => 3 * roundBeats * ms <= timeLimitMs) ?? beatsMs[0];
    const beatMs = Math.max(fitting, timeLimitMs / beatsAtMost);
    const wantedMs = Math.ceil(Math.max(roundBeats * beatMs, timeLimitMs / triggersMax));
    const isLast = fromMs + 1.5 * wantedMs > timeLimitMs;
    const lengthMs = isLast ? timeLimitMs - fromMs : wantedMs;
    const toMs = fromMs + (isLast && endsInFault ? lengthMs : Math.ceil(lengthMs * (1 - calmShare)));
    rounds.push({ ...input, random: random.fork(`round ${rounds.length}`), fromMs, toMs, beatMs });
    fromMs += lengthMs;
  }
  const order = input.isPlain === true ? [exile] : random.shuffle(patterns);
  const drawn = rounds.flatMap((round, at) => order[at % order.length]?.(round) ?? []);
  const faults = drawn.flatMap((one) => one.faults);
  for (const kind of named.filter((one) => faults.every((fault) => fault.kind !== one))) {
    const round = random.pick(rounds);
    faults.push(anyFault(round, kind, round.fromMs - 1, Math.ceil(round.beatMs)));
  }
  return {
    faults: faults.toSorted((one, other) => one.at_ms - other.at_ms),
    options: {
      triggers: drawn.flatMap((one) => one.triggers),
      [swarmOptions.killsNeedFiles]: kinds.includes("kill") && !named.includes("kill"),
    },
  };
}
