// Fills a load with rounds of rough faults. After each round the nodes get a quiet period, to show what it has done to
// them.
import { createRandom } from "../../../common/index.js";
import { anyFault, exile, patterns, type Round } from "./patterns.js";
import { maxTriggers } from "../../triggers.js";
import type { HuntNemesis } from "../nemesis.js";
import type { Schedule } from "../../schedule.js";

/** The `options` of a schedule that a cluster of programs reads. */
export const roughOptions = {
  /** If true, a kill becomes a pause until some node keeps state in a file. */
  killsNeedFiles: "kills_need_files",
  /** The kinds of faults without which the run is unknown. */
  requiredKinds: "owed_kinds",
} as const;

export interface RoughOptions extends Pick<Round, "kinds" | "hopMs"> {
  /** Its label in the plan. */
  readonly name: string;
  /** Each round takes one of these that is short enough, or else the first. */
  readonly electionTimesMs: readonly [number, ...number[]];
  /** The kinds that the user has named. Each is drawn at least once. */
  readonly named: readonly string[];
  /** The last round ends with the load, so no later request helps the nodes to converge. */
  readonly endsInFault: boolean;
  /** Each round is an exile. */
  readonly isPlain?: boolean;
}

/** The Raft paper suggests election timeouts of up to 300 ms. */
export const defaultElectionMs = 300;
/** A round with the quiet period after it, in election times. A run of 20 s then has room for every pattern. */
export const electionsPerRound = 9.5;
const quietShare = 0.25;
/** In a very long run the election times get longer, because a plan holds only so many faults. */
const maxElections = 4_000;

export const rough = (options: RoughOptions): HuntNemesis => ({
  name: options.name,
  draw: (seed, { nodes, timeLimitMs }) => drawRough(seed, { ...options, nodes: nodes.length }, timeLimitMs),
});

function drawRough(seed: number, input: RoughOptions & Pick<Round, "nodes">, timeLimitMs: number): Schedule {
  const { electionTimesMs, kinds, named, endsInFault } = input;
  if (kinds.length === 0) return { timing: "timetable", faults: [] };
  const random = createRandom(seed, "rough faults");
  const rounds: Round[] = [];
  for (let fromMs = Math.round(Math.min(2 * electionTimesMs[0], timeLimitMs / 5)); fromMs < timeLimitMs;) {
    const fitting =
      random.shuffle(electionTimesMs).find((ms) => 3 * electionsPerRound * ms <= timeLimitMs) ?? electionTimesMs[0];
    const electionMs = Math.max(fitting, timeLimitMs / maxElections);
    const wantedMs = Math.ceil(Math.max(electionsPerRound * electionMs, timeLimitMs / maxTriggers));
    const isLast = fromMs + 1.5 * wantedMs > timeLimitMs;
    const lengthMs = isLast ? timeLimitMs - fromMs : wantedMs;
    const toMs = fromMs + (isLast && endsInFault ? lengthMs : Math.ceil(lengthMs * (1 - quietShare)));
    rounds.push({ ...input, random: random.fork(`round ${rounds.length}`), fromMs, toMs, electionMs });
    fromMs += lengthMs;
  }
  const order = input.isPlain === true ? [exile] : random.shuffle(patterns);
  const drawn = rounds.flatMap((round, at) => order[at % order.length]?.(round) ?? []);
  const faults = drawn.flatMap((one) => one.faults);
  for (const kind of named.filter((one) => faults.every((fault) => fault.kind !== one))) {
    const round = random.pick(rounds);
    faults.push(anyFault(round, kind, round.fromMs - 1, Math.ceil(round.electionMs)));
  }
  return {
    timing: "overlapping",
    faults: faults.toSorted((one, other) => one.at_ms - other.at_ms),
    triggers: drawn.flatMap((one) => one.triggers),
    options: { [roughOptions.killsNeedFiles]: kinds.includes("kill") && !named.includes("kill") },
  };
}
