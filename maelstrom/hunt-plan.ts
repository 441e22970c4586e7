// What a hunt of a program draws from a seed: size, pace, latency, load and faults.
import type { System } from "../cluster/index.js";
import { createRandom, type Random, UsageError } from "../common/index.js";
import { generators, huntNemesisName, electionsPerRound, defaultElectionMs } from "../nemesis/index.js";
import { consistencyOf, noRequirements, orRefusal, planOfHunt, type HuntPlanOptions, type Plan } from "../run/index.js";
import { limitsOf, parseProgramSettings } from "./cluster/settings.js";
import { hopMsOf, kindsIn, roughKindsIn, roughName } from "./nemesis.js";
import { freezeAfter } from "./workloads/lin-kv.js";
import { minCompleted, type ProgramWorkload } from "./workloads/load.js";

export interface HuntedProgram {
  /** Its command. */
  readonly program: string;
  readonly system: System;
  readonly workload: ProgramWorkload;
}

/** Programs elect within 0.15 to 4 s. A long election time makes a long run, so few seeds get one. */
const electionTimesMs = [
  [defaultElectionMs, 22],
  [1_000, 2],
  [3_000, 1],
] as const;
/** Three nodes are cheapest, and reach rare states soonest. Some mistakes in counting need four or five. */
const sizes = [
  [3, 7],
  [4, 1],
  [5, 2],
] as const;

/** Under rough faults, a fragile program does too little to go wrong. So these seeds get few and long faults. */
const plain = {
  share: 1 / 8,
  electionMs: 2 * defaultElectionMs,
  sizes: [
    [3, 1],
    [5, 2],
  ],
} as const;

/** Loss comes only as a fault. As a setting it would go on while the nodes must converge. */
function drawSettings(random: Random, pinned = ""): string {
  const drawn = {
    "latency-ms": random.pick([1, 1, 2, 5, 10, 20]),
    "latency-dist": random.pick(["constant", "uniform", "exponential"]),
  };
  const pairs = Object.entries(drawn).flatMap(([name, value]) =>
    pinned.includes(`${name}=`) ? [] : `${name}=${value}`,
  );
  return [...pairs, pinned].filter(Boolean).join(",");
}

function drawSize(random: Random, options: HuntPlanOptions, isPlain: boolean): Pick<Plan, "nodes" | "concurrency"> {
  const { concurrency: clients = `${random.pick([2, 4, 8])}n` } = options;
  const isPerNode = String(clients).endsWith("n");
  const count = Number.parseInt(String(clients), 10);
  const nodes =
    options.nodes ??
    Math.min(random.pickWeighted<number>(isPlain ? plain.sizes : sizes), isPerNode ? Infinity : Math.max(3, count));
  const concurrency = isPerNode ? count * nodes : count;
  if (!(concurrency >= nodes))
    throw new UsageError(`--concurrency: ${clients} is less than the ${nodes} nodes`, "each node needs a client");
  return { nodes, concurrency };
}

/** The plan of a seed. It draws whatever `options` leaves open. Throws UsageError. */
export function huntPlan(seed: number, options: HuntPlanOptions, { program, system, workload }: HuntedProgram): Plan {
  const random = createRandom(seed, "hunt of a program");
  const isPlain = kindsIn(options.nemesis ?? roughName).includes(roughName) && random.fork("plain").chance(plain.share);
  const { nodes, concurrency } = drawSize(random.fork("size"), options, isPlain);
  const text = drawSettings(random.fork("settings"), options.settings);
  const settings = orRefusal(() => parseProgramSettings(text), "maelstrom", "--set: ");
  const fitting = electionTimesMs.filter(
    ([ms], at) => at === 0 || electionsPerRound * ms <= (options.timeLimitMs ?? Infinity),
  );
  const electionMs =
    settings["fault-interval-ms"] || (isPlain ? plain.electionMs : random.fork("beat").pickWeighted(fitting));
  const timeLimitMs = options.timeLimitMs ?? Math.max(1_000, Math.ceil((2 + 3 * electionsPerRound) * electionMs));
  const ratePerS = options.ratePerS ?? Math.ceil((random.fork("rate").pick([3, 6, 12, 12, 24]) * 1000) / electionMs);
  const frozen = { [freezeAfter.name]: random.fork("frozen").pick([0, 1, 3, 3, 6]) };
  const asked = roughKindsIn(options.nemesis ?? roughName, nodes, true);
  const shape = { hopMs: hopMsOf(settings), endsInFault: workload.converges, isPlain };
  const limits = limitsOf(settings, workload.timeoutMs);
  const plan = planOfHunt({
    system,
    workload,
    ...consistencyOf(workload, system, options.consistency),
    nemesis: generators.rough({ name: huntNemesisName, ...asked, ...shape, electionTimesMs: [electionMs] }),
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
      options: workload.ownOptions.includes(freezeAfter) && options.keys === undefined ? frozen : {},
    },
    requirements: { ...noRequirements, completed_operations: minCompleted({ ratePerS, timeLimitMs }) },
    labels: { program, settings: text },
  });
  // The replay files of programs have these fields in this order.
  const { name, faults, options: ofNemesis } = plan.nemesis;
  return { ...plan, nemesis: { name, faults, options: ofNemesis } };
}

/**
 * The first success of a run without faults takes about one election. If that is slow, the returned settings pin an
 * election time that is a little longer. Undefined if the default ones fit, or if the user has chosen the timing.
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
  return [settings, `fault-interval-ms=${100 * Math.round((1.2 * tookMs) / 100)}`].filter(Boolean).join(",");
}
