// The nemesis of *rough faults* for Maelstrom programs (docs/maelstrom.md#rough-faults). Maelstrom's own faults are
// slow and come one at a time. Rough faults overlap, and last about as long as an election or a single message takes.
//
// The load is divided into rounds. Each round is filled by one of the patterns of `patterns.ts`, and is followed by a
// quiet period, in which the nodes can show what the faults have done to them.
import { createRandom, type Random } from "../../../common/index.js";
import { maxTriggers, type Schedule } from "../../../nemesis/index.js";
import { longLeaderIsolation, patterns } from "./patterns.js";
import { drawFaultOfKind, type Round } from "./round.js";
import type { HuntNemesis } from "../../simulation/index.js";

/** The keys in the `options` of a schedule that the cluster of a Maelstrom program reads. */
export const roughOptions = {
  /** If true, each kill is replaced by a pause for as long as no node has been seen to keep its state in a file. */
  killsNeedFiles: "kills_need_files",
  /** The kinds of faults that the run must have had. If one is missing, its verdict is unknown. */
  requiredKinds: "owed_kinds",
} as const;

export interface RoughOptions extends Pick<Round, "kinds" | "hopMs"> {
  /** The label of the nemesis in the plan. */
  readonly name: string;
  /**
   * Guesses of the time that the program needs to replace a leader. Each round draws one with which the load has room
   * for three rounds, or else takes the first.
   */
  readonly electionTimesMs: readonly [number, ...number[]];
  /** The kinds that the user has named. Each is drawn at least once. */
  readonly named: readonly string[];
  /** The last round ends with the load, so no later request helps the nodes to converge. */
  readonly endsInFault: boolean;
  /** Each round only isolates the leader for a long time (`longLeaderIsolation`). */
  readonly isPlain?: boolean;
}

/** The default guess of an election's length. The Raft paper suggests election timeouts of up to 300 ms. */
export const defaultElectionMs = 300;
/**
 * The length of a round with the quiet period after it, as a multiple of an election's length. With this value, a run
 * of 20 s has room for every pattern.
 */
export const electionsPerRound = 9.5;
/** The share of that time which is quiet. */
const quietShare = 0.25;
/**
 * A run is taken to have room for at most this many elections. In a very long run the guess of an election's length is
 * raised to fit, because a plan holds only a limited number of faults.
 */
const maxElectionsPerRun = 4_000;

export const rough = (options: RoughOptions): HuntNemesis => ({
  name: options.name,
  draw: (seed, { nodes, timeLimitMs }) => drawRoughSchedule(seed, options, nodes.length, timeLimitMs),
});

function drawRoughSchedule(seed: number, options: RoughOptions, nodeCount: number, timeLimitMs: number): Schedule {
  const { kinds, named } = options;
  if (kinds.length === 0) return { type: "overlapping", faults: [] };

  const random = createRandom(seed, "rough faults");
  const rounds = divideIntoRounds(random, options, nodeCount, timeLimitMs);
  const order = options.isPlain === true ? [longLeaderIsolation] : random.shuffle(patterns);
  const roundSchedules = rounds.flatMap((round, index) => order[index % order.length]?.(round) ?? []);
  const faults = roundSchedules.flatMap((schedule) => schedule.faults);

  const missingKinds = named.filter((kind) => faults.every((fault) => fault.kind !== kind));
  for (const kind of missingKinds) {
    const round = random.pick(rounds);
    faults.push(drawFaultOfKind(round, kind, round.fromMs - 1, Math.ceil(round.electionMs)));
  }

  return {
    type: "overlapping",
    faults: faults.toSorted((one, other) => one.at_ms - other.at_ms),
    triggers: roundSchedules.flatMap((schedule) => schedule.triggers),
    options: { [roughOptions.killsNeedFiles]: kinds.includes("kill") && !named.includes("kill") },
  };
}

/** Lays out the rounds of a load. The first begins when the nodes have had time to elect a leader. */
function divideIntoRounds(random: Random, options: RoughOptions, nodeCount: number, timeLimitMs: number): Round[] {
  const { electionTimesMs, kinds, hopMs, endsInFault } = options;
  const [firstGuessMs] = electionTimesMs;
  const allowsThreeRounds = (electionMs: number): boolean => 3 * electionsPerRound * electionMs <= timeLimitMs;

  const rounds: Round[] = [];
  let fromMs = Math.round(Math.min(2 * firstGuessMs, timeLimitMs / 5));
  while (fromMs < timeLimitMs) {
    const guessMs = random.shuffle(electionTimesMs).find(allowsThreeRounds) ?? firstGuessMs;
    const electionMs = Math.max(guessMs, timeLimitMs / maxElectionsPerRun);

    // Each round may add a trigger, so there are no more rounds than a plan has room for triggers.
    const wantedMs = Math.ceil(Math.max(electionsPerRound * electionMs, timeLimitMs / maxTriggers));
    // The last round takes all the remaining time, if less than half a round would be left after it.
    const isLast = fromMs + 1.5 * wantedMs > timeLimitMs;
    const lengthMs = isLast ? timeLimitMs - fromMs : wantedMs;
    const busyMs = isLast && endsInFault ? lengthMs : Math.ceil(lengthMs * (1 - quietShare));

    const roundRandom = random.fork(`round ${rounds.length}`);
    rounds.push({ random: roundRandom, nodes: nodeCount, kinds, fromMs, toMs: fromMs + busyMs, electionMs, hopMs });
    fromMs += lengthMs;
  }
  return rounds;
}
