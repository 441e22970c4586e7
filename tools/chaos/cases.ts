// Draws a case from a seed: what runs, what interrupts it, and when.
import { join } from "node:path";
import { stringify } from "yaml";
import { packageInfo } from "../../cluster/index.js";
import { createRandom, type Random } from "../../history/index.js";

/**
 * `compose` is a run of a compose file, `client` a run of etcd with a client in Python, and `deep` a
 * run with crash points. `program` is a hunt in a program.
 */
export const subjects = ["run", "campaign", "compose", "client", "deep", "hunt", "program", "serve"] as const;
export type Subject = (typeof subjects)[number];

const signals = ["SIGINT", "SIGTERM", "SIGHUP", "SIGKILL"] as const;
export const interruptions = [...signals, "full disk", "stopped engine", "damaged file"] as const;
export type Interruption = (typeof interruptions)[number];

const subjectsWithEngine: readonly Subject[] = ["run", "campaign", "compose"];

const pairs = interruptions.flatMap((interruption) =>
  subjects
    .filter((subject) => interruption !== "stopped engine" || subjectsWithEngine.includes(subject))
    .map((subject) => ({ subject, interruption })),
);

/**
 * What shows that a phase has begun: a line of output, or a new file with content. A moment counts
 * from there, so a seed hits the same phase on a fast and on a busy machine.
 */
export const phases = {
  start: /^/,
  boot: /plan\.json$/m,
  load: /history\.jsonl$/m,
  end: /decisions\.jsonl$/m,
  search: /batch\.json$/m,
  shrink: / \/\S+\/summary\.html$/m,
  serving: /http:\/\/127\.0\.0\.1:\d+\//,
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
  const target = subject === "compose" ? { by: "name", nodes: ["n2"] } : { by: "follower", group: 0 };
  const faults = [{ kind, target, at_ms: 300, for_ms: 700, glitch: true }];
  return stringify({
    ...(subject === "compose" ? {} : { nodes: 3 }),
    // Each of these clients is a process.
    ...(subject === "compose" || subject === "client" ? { concurrency: 3 } : {}),
    keys: 1,
    rate_per_s: 30,
    operation_timeout_ms: "2s",
    recovery_bound_ms: "60s",
    ...(subject === "deep" ? { nemesis: "deep" } : { faults }),
  });
}

const inRepository = (path: string): string => join(packageInfo().root, path);

/** The compose file is beside the folders of the cases. */
export const composeFolder = "project";
export const composeArgs = [
  "--compose",
  `../${composeFolder}/compose.json`,
  "--client",
  `node ${inRepository("docker/compose/testing/client.mjs")}`,
];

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
  const isSlow = on === "docker" || subject === "deep" || phase === "search";
  const delayMs = random.integer(0, phase === "end" ? 200 : isSlow ? 3000 : 1500);
  // A subject that would end soon by itself could ignore a signal unnoticed.
  const isEndless = isSignal(interruption) && phase !== "end" && on !== "simulation";
  const plan = `--plan plan.yaml --time-limit ${isEndless ? "1h" : subject === "deep" ? "6s" : "2s"}`;
  const hunt = `hunt --seed ${seed} --parallel 1 --search-time 1h`;
  const command = {
    run: `run ${plan} --on ${on} --seed ${seed}`,
    campaign: `campaign ${plan} --on ${on} --seeds 1..2 --parallel ${on === "simulation" ? 2 : 1}`,
    compose: `run ${plan} --seed ${seed}`,
    client: `run ${plan} --seed ${seed} --system etcd`,
    deep: `run ${plan} --seed ${seed}`,
    hunt: `${hunt} --time-limit 4s --shrink-time 1s${isEndless ? "" : " --runs 2"}`,
    program: `${hunt} --shrink-time 3s --runs ${isEndless ? 100_000 : 20}`,
    serve: "serve --port 0",
  }[subject];
  const args = [...command.split(" "), ...testedArgs(subject, hasBug)];
  return { seed, subject, interruption, on, hasBug, phase, delayMs, args };
}

/** The options that name code. Their values may hold spaces. */
function testedArgs(subject: Subject, hasBug: boolean): readonly string[] {
  if (subject === "compose") return composeArgs;
  if (subject === "client") return ["--client", `python3 ${inRepository("examples/etcd-client.py")}`];
  if (subject === "program")
    return ["--program", inRepository(`examples/maelstrom/${hasBug ? "mistakes/lin-kv.mjs" : "raft/raft.cjs"}`)];
  return hasBug ? ["--mutant", "M15"] : [];
}

function laterPhases(subject: Subject, hasBug: boolean): readonly Phase[] {
  if (subject === "serve") return ["serving"];
  if (subject === "hunt") return ["search"];
  if (subject === "program") return ["search", hasBug ? "shrink" : "search"];
  return ["boot", "boot", "load", "load", "end"];
}

function drawCluster({ subject, interruption }: Pick<Case, "subject" | "interruption">, random: Random): Case["on"] {
  if (subject === "compose" || interruption === "stopped engine") return "docker";
  if (subject === "client" || subject === "deep") return "local";
  if (subject !== "run" && subject !== "campaign") return null;
  return random.pickWeighted([
    ["local", 12],
    ["simulation", 7],
    ["docker", 1],
  ] as const);
}
