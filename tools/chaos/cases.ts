// Draws a case from a seed: what runs, what interrupts it, and when.
import { join } from "node:path";
import { stringify } from "yaml";
import { packageInfo, createRandom, type Random } from "../../common/index.js";

interface Traits {
  readonly command: "run" | "campaign" | "hunt";
  /** What it tests. Default: the store. `copies` is the compose file with the user's folders in place of volumes. */
  readonly system?: "etcd" | "compose" | "copies" | "program";
  /** Its faults. Default: one short fault in a run, and what a hunt draws. */
  readonly nemesis?: string;
}

const traits = {
  run: { command: "run" },
  campaign: { command: "campaign" },
  compose: { command: "run", system: "compose" },
  copies: { command: "run", system: "copies" },
  /** Its client is a program in Python. */
  client: { command: "run", system: "etcd" },
  deep: { command: "run", nemesis: "deep" },
  clocks: { command: "run", nemesis: "clocks" },
  "compose clocks": { command: "run", system: "compose", nemesis: "clocks" },
  hunt: { command: "hunt" },
  "etcd hunt": { command: "hunt", system: "etcd" },
  // The services of the compose file do not survive a loss of data.
  "compose hunt": { command: "hunt", system: "compose", nemesis: "stale-leaders" },
  program: { command: "hunt", system: "program" },
} as const satisfies Readonly<Record<string, Traits>>;

export type Subject = keyof typeof traits;
export const subjects = Object.keys(traits) as readonly Subject[];
export const traitsOf = (subject: Subject): Traits => traits[subject];

const isCompose = (subject: Subject): boolean => ["compose", "copies"].includes(traitsOf(subject).system ?? "");
const isOnAnyBackend = (subject: Subject): boolean => subject === "run" || subject === "campaign";

const signals = ["SIGINT", "SIGTERM", "SIGHUP", "SIGKILL"] as const;
export const interruptions = [...signals, "full disk", "stopped engine", "damaged file"] as const;
export type Interruption = (typeof interruptions)[number];

export const pairs = interruptions.flatMap((interruption) =>
  subjects
    .filter((subject) => interruption !== "stopped engine" || isOnAnyBackend(subject) || isCompose(subject))
    .map((subject) => ({ subject, interruption })),
);

/**
 * What shows that a phase has begun: a line of output, a new file with content, or an event in a history.
 * A moment counts from there, so a seed hits the same phase on a fast and on a busy machine.
 */
export const phases = {
  start: /^/,
  boot: /plan\.json$/m,
  load: /history\.jsonl$/m,
  fault: /"stage":"confirmed-on"/,
  end: /decisions\.jsonl$/m,
  search: /batch\.json$/m,
  shrink: /summary\.json$/m,
};
type Phase = keyof typeof phases;

export interface Case {
  readonly seed: number;
  readonly subject: Subject;
  readonly interruption: Interruption;
  /** Where the nodes run. The services of a compose file count as docker. */
  readonly on: "local" | "docker" | "simulation" | null;
  readonly hasBug: boolean;
  readonly phase: Phase;
  /** The time from the beginning of the phase to the interruption. */
  readonly delayMs: number;
  /** The arguments of `minos`, in a folder that holds its plan as plan.yaml. */
  readonly args: readonly string[];
}

export const isSignal = (one: Interruption): one is (typeof signals)[number] => one.startsWith("SIG");

/** A cheap run. An interruption may meet a paused node, one that starts again, or one at a crash point. */
export function planOf({ seed, subject }: Pick<Case, "seed" | "subject">): string {
  const kind = createRandom(seed, "fault").pick(["pause", "kill"]);
  // The services of the compose file report no leader.
  const { nemesis } = traitsOf(subject);
  const target = isCompose(subject) ? { by: "name", nodes: ["n2"] } : { by: "follower", group: 0 };
  const faults = [{ kind, target, at_ms: 300, for_ms: 700, glitch: true }];
  return stringify({
    ...(isCompose(subject) ? {} : { nodes: 3 }),
    // Each of these clients is a process.
    ...(isCompose(subject) || subject === "client" ? { concurrency: 3 } : {}),
    keys: 1,
    rate_per_s: 30,
    operation_timeout_ms: "2s",
    recovery_bound_ms: "60s",
    ...(nemesis === undefined ? { faults } : { nemesis }),
  });
}

const inRepository = (path: string): string => join(packageInfo().root, path);

/** The compose files are beside the folders of the cases. */
export const composeFolder = "project";

/** Consecutive seeds go through all pairs of subject and interruption. */
export function drawCase(seed: number): Case {
  const random = createRandom(seed, "chaos");
  const pair = pairs[seed % pairs.length];
  if (pair === undefined) throw new Error(`${seed} is not a seed`);
  const { subject, interruption } = pair;
  const on = drawCluster(pair, random);
  const takesBug = ["run", "campaign", "hunt", "program"].includes(subject) && on !== "docker";
  const hasBug = takesBug && random.chance(on === null ? 0.6 : 0.2);
  const phase = random.chance(0.15) ? "start" : random.pick(laterPhases(subject, hasBug));
  const { command, nemesis } = traitsOf(subject);
  const isSlow = on === "docker" || nemesis !== undefined || command === "hunt";
  const delayMs = random.integer(0, phase === "end" ? 200 : isSlow ? 3000 : 1500);
  // A subject that would end soon by itself could ignore a signal unnoticed.
  const isEndless = isSignal(interruption) && phase !== "end" && on !== "simulation";
  const options = optionsOf({ seed, subject, on }, isEndless);
  const args = [command, ...options.split(" "), ...testedArgs(subject, hasBug)];
  return { seed, subject, interruption, on, hasBug, phase, delayMs, args };
}

function optionsOf({ seed, subject, on }: Pick<Case, "seed" | "subject" | "on">, isEndless: boolean): string {
  const { command, system, nemesis } = traitsOf(subject);
  const plan = `--plan plan.yaml --time-limit ${isEndless ? "1h" : nemesis === undefined ? "2s" : "6s"}`;
  const hunt = `--seed ${seed} --parallel 1 --budget 1h`;
  if (command === "campaign") return `${plan} --on ${on} --seed 1..2 --parallel ${on === "simulation" ? 2 : 1}`;
  if (command === "run") return `${plan} --seed ${seed}${isOnAnyBackend(subject) ? ` --on ${on}` : ""}`;
  if (system === "program") return `${hunt} --shrink-budget 3s --runs ${isEndless ? 100_000 : 20}`;
  const runs = isEndless ? "" : " --runs 2";
  if (on === null) return `${hunt} --time-limit 4s --shrink-budget 1s${runs}`;
  // A hunt takes no plan. The inspection knows the checker of this workload, and each client has its functions.
  const load = "--workload read-write --keys 1 --rate 30 --concurrency 3 --operation-timeout 2s --recovery-bound 60s";
  const faults = nemesis === undefined ? "" : ` --nemesis ${nemesis}`;
  return `${hunt} --time-limit 8s ${load}${isCompose(subject) ? "" : " --nodes 3"}${faults}${runs}`;
}

/** The options that name code. Their values may hold spaces. */
export function testedArgs(subject: Subject, hasBug = false): readonly string[] {
  const { system } = traitsOf(subject);
  if (isCompose(subject)) {
    const files = system === "copies" ? ["compose.json", "copies.json"] : ["compose.json"];
    const client = `node ${inRepository("docker/compose/testing/client.mjs")}`;
    return [...files.flatMap((file) => ["--compose", `../${composeFolder}/${file}`]), "--client", client];
  }
  const client = subject === "client" ? ["--client", `python3 ${inRepository("examples/etcd-client.py")}`] : [];
  if (system === "etcd") return ["--system", system, ...client];
  if (system === "program")
    return ["--program", inRepository(`examples/maelstrom/${hasBug ? "mistakes/lin-kv.mjs" : "raft/raft.cjs"}`)];
  return hasBug ? ["--mutant", "M15"] : [];
}

function laterPhases(subject: Subject, hasBug: boolean): readonly Phase[] {
  if (subject === "hunt") return ["search"];
  if (subject === "program") return ["search", hasBug ? "shrink" : "search"];
  // The copies are made during the boot.
  if (subject === "copies") return ["boot", "boot", "boot", "load", "end"];
  const { command, nemesis } = traitsOf(subject);
  if (command === "hunt" || nemesis !== undefined) return ["boot", "load", "fault", "fault", "end"];
  return ["boot", "boot", "load", "load", "end"];
}

function drawCluster({ subject, interruption }: Pick<Case, "subject" | "interruption">, random: Random): Case["on"] {
  if (isCompose(subject) || interruption === "stopped engine") return "docker";
  const { command, system } = traitsOf(subject);
  if (!isOnAnyBackend(subject)) return command === "run" || system === "etcd" ? "local" : null;
  return random.pickWeighted([
    ["local", 12],
    ["simulation", 7],
    ["docker", 1],
  ] as const);
}
