// Draws the plan for one run in a hunt of a program. A hunt makes many short runs in virtual time, and each seed gets
// its own number of nodes, rate, latency and faults. Whatever the user has given stays fixed.
//
// Minos does not know how fast a program elects a leader or retries a message. So each run also draws an "election
// time", a guess at how long one election takes, and scales its length, its rate and its faults to that time. The
// faults are "rough" by default: short and overlapping (nemesis.ts). They come in rounds, and one round lasts
// `electionsPerRound` election times.
import type { System } from "../../cluster/index.js";
import { createRandom, type Random, UsageError } from "../../common/index.js";
import { huntNemesisName } from "../../nemesis/index.js";
import { electionsPerRound, defaultElectionMs, rough } from "./rough/rounds.js";
import { consistencyOf, noRequirements, orRefusal, type HuntPlanOptions, type Plan } from "../../run/index.js";
import { limitsOf, parseProgramSettings } from "./cluster/settings.js";
import { hopMsOf, kindsIn, roughKindsIn, roughName } from "./nemesis.js";
import { freezeAfter } from "./workloads/lin-kv.js";
import { minCompleted, type ProgramWorkload } from "./workloads/load.js";
import { planOfHunt } from "../simulation/index.js";

export interface HuntedProgram {
  /** The command that starts the program. */
  readonly program: string;
  readonly system: System;
  readonly workload: ProgramWorkload;
}

/**
 * The election times that a run may draw, each with its weight. Programs need from 0.15 to 4 s to elect a leader. A
 * long election time makes a long run, so few seeds get one.
 */
const electionTimesMs = [
  [defaultElectionMs, 22],
  [1_000, 2],
  [3_000, 1],
] as const;
/**
 * Pairs of a number of nodes and its weight. Three nodes are cheapest, and reach rare states soonest. Some mistakes in
 * counting a majority need four or five.
 */
const sizes = [
  [3, 7],
  [4, 1],
  [5, 2],
] as const;

/**
 * Under rough faults, a fragile program may complete so few operations that its bug cannot show. So this `share` of the
 * seeds gets a "plain" run, whose only faults are long isolations of the leader. A plain run has its own election time,
 * and its own weights for the number of nodes.
 */
const plain = {
  share: 1 / 8,
  electionMs: 2 * defaultElectionMs,
  sizes: [
    [3, 1],
    [5, 2],
  ],
} as const;

/**
 * Draws the latency of the network, and returns the run's settings as text for `--set`. `pinned` is the user's own
 * text, and what it sets is not drawn. The setting `loss` is never drawn, because it would also drop messages after the
 * load, while the nodes must converge. Messages are lost through faults instead.
 */
function drawSettings(random: Random, pinned = ""): string {
  const drawn = {
    "latency-ms": random.pick([1, 1, 2, 5, 10, 20]),
    "latency-dist": random.pick(["constant", "uniform", "exponential"]),
  };
  const pairs = Object.entries(drawn)
    .filter(([name]) => !pinned.includes(`${name}=`))
    .map(([name, value]) => `${name}=${value}`);
  return [...pairs, pinned].filter(Boolean).join(",");
}

function drawSize(random: Random, options: HuntPlanOptions, isPlain: boolean): Pick<Plan, "nodes" | "concurrency"> {
  // A concurrency such as "4n" means four clients for each node.
  const clients = options.concurrency ?? `${random.pick([2, 4, 8])}n`;
  const isPerNode = String(clients).endsWith("n");
  const count = Number.parseInt(String(clients), 10);

  const maxNodes = isPerNode ? Infinity : Math.max(3, count);
  const nodes = options.nodes ?? Math.min(random.pickWeighted<number>(isPlain ? plain.sizes : sizes), maxNodes);
  const concurrency = isPerNode ? count * nodes : count;
  // The test is negated so that it also refuses NaN, which comes from a concurrency that is not a number.
  if (!(concurrency >= nodes))
    throw new UsageError(
      `--concurrency: ${clients} is less than the ${nodes} nodes`,
      "each node needs a client, so raise --concurrency or lower --nodes",
    );
  return { nodes, concurrency };
}

/**
 * Draws the election time of a run. A time other than the default is only drawn if one round of faults, which grows
 * with it, fits into the time limit.
 */
function drawElectionMs(random: Random, timeLimitMs: number | undefined, isPlain: boolean): number {
  if (isPlain) return plain.electionMs;

  const fittingTimes = electionTimesMs.filter(
    ([ms]) => ms === defaultElectionMs || electionsPerRound * ms <= (timeLimitMs ?? Infinity),
  );
  return random.fork("beat").pickWeighted(fittingTimes);
}

/** Returns the plan of a seed, in which all that `options` leaves open is drawn. Throws UsageError. */
export function huntPlan(seed: number, options: HuntPlanOptions, { program, system, workload }: HuntedProgram): Plan {
  const random = createRandom(seed, "hunt of a program");
  const hasRoughFaults = kindsIn(options.nemesis ?? roughName).includes(roughName);
  const isPlain = hasRoughFaults && random.fork("plain").chance(plain.share);
  const { nodes, concurrency } = drawSize(random.fork("size"), options, isPlain);
  const text = drawSettings(random.fork("settings"), options.settings);
  const settings = orRefusal(() => parseProgramSettings(text), "maelstrom", "--set: ");

  // A setting of 0 for `fault-interval-ms` means that the user has not chosen an election time.
  const electionMs = settings["fault-interval-ms"] || drawElectionMs(random, options.timeLimitMs, isPlain);
  // By default, a run has room for three rounds of faults, and for two more election times.
  const timeLimitMs = options.timeLimitMs ?? Math.max(1_000, Math.ceil((2 + 3 * electionsPerRound) * electionMs));
  // The rate is drawn as a number of operations in each election time.
  const ratePerS = options.ratePerS ?? Math.ceil((random.fork("rate").pick([3, 6, 12, 12, 24]) * 1000) / electionMs);
  // In `lin-kv`, clients stop writing a key after this many writes, and only read it. With 0 they never stop.
  const freezeOption = { [freezeAfter.name]: random.fork("frozen").pick([0, 1, 3, 3, 6]) };

  const faultKinds = roughKindsIn(options.nemesis ?? roughName, nodes, true);
  const shape = { hopMs: hopMsOf(settings), endsInFault: workload.converges, isPlain };
  const limits = limitsOf(settings, workload.timeoutMs);
  return planOfHunt({
    system,
    workload,
    ...consistencyOf(workload, system, options.consistency),
    nemesis: rough({ name: huntNemesisName, ...faultKinds, ...shape, electionTimesMs: [electionMs] }),
    seed,
    nodes,
    replication: nodes,
    load: {
      timeLimitMs,
      ratePerS,
      concurrency,
      keys: options.keys ?? random.fork("keys").pick([2, 2, 4]),
      operationTimeoutMs: limits.operation_timeout_ms,
      recoveryBoundMs: limits.recovery_bound_ms,
      options: workload.ownOptions.includes(freezeAfter) && options.keys === undefined ? freezeOption : {},
    },
    requirements: { ...noRequirements, completed_operations: minCompleted({ ratePerS, timeLimitMs }) },
    labels: { program, settings: text },
  });
}

/**
 * Adapts a hunt to a program that elects its leader slowly. `firstOkMs` makes a run without faults, and returns
 * the time of its first successful operation, which is about the length of one election. If that is more than twice the
 * default election time, this returns a text for `--set` that fixes the election time a little above the measured one.
 * It returns undefined if the default fits, or if the user has set a time limit or a fault interval.
 */
export async function fitHunt(
  options: HuntPlanOptions,
  firstOkMs: (plan: Plan) => Promise<number | undefined>,
  hunted: HuntedProgram,
): Promise<string | undefined> {
  const { settings = "", timeLimitMs } = options;
  if (timeLimitMs !== undefined || settings.includes("fault-interval-ms=")) return undefined;

  const withoutFaults = {
    ...options,
    nodes: options.nodes ?? 3,
    concurrency: "8n",
    nemesis: "none",
    timeLimitMs: 8_000,
    ratePerS: 20,
  };

  const tookMs = (await firstOkMs(huntPlan(0, withoutFaults, hunted))) ?? 0;
  if (tookMs <= 2 * defaultElectionMs) return undefined;

  // Add a margin of 20 %, and round to 100 ms.
  const electionMs = 100 * Math.round((1.2 * tookMs) / 100);
  return [settings, `fault-interval-ms=${electionMs}`].filter(Boolean).join(",");
}
