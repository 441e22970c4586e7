// Fills a load with rounds of rough faults. After each round the nodes get calm, to show what it has done to them.
import { createRandom } from "../../../history/index.js";
import { anyFault, exile, patterns, type Round } from "./patterns.js";
import { triggersMax } from "../../triggers.js";
import type { HuntNemesis } from "../nemesis.js";
import type { Schedule } from "../../schedule.js";

/** The `options` of a schedule that a cluster of programs reads. */
export const swarmOptions = {
  /** If true, a kill becomes a pause until some node keeps state in a file. */
  killsNeedFiles: "kills_need_files",
  /** The kinds of faults without which the run is unknown. */
  owedKinds: "owed_kinds",
} as const;

export interface RoughOptions extends Pick<Round, "kinds" | "hopMs"> {
  /** Its label in the plan. */
  readonly name: string;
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

export const rough = (options: RoughOptions): HuntNemesis => ({
  name: options.name,
  draw: (seed, { nodes, timeLimitMs }) => drawRough(seed, { ...options, nodes: nodes.length, timeLimitMs }),
});

function drawRough(
  seed: number,
  input: RoughOptions & { readonly nodes: number; readonly timeLimitMs: number },
): Schedule {
  const { timeLimitMs, beatsMs, kinds, named, endsInFault } = input;
  if (kinds.length === 0) return { timing: "timetable", faults: [] };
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
    timing: "overlapping",
    faults: faults.toSorted((one, other) => one.at_ms - other.at_ms),
    triggers: drawn.flatMap((one) => one.triggers),
    options: { [swarmOptions.killsNeedFiles]: kinds.includes("kill") && !named.includes("kill") },
  };
}
