// minos doctor: says what works on this machine, and what is missing.
//
// The command first checks what the user's compose file or system needs, and then what only some faults need. Last, it
// tests Minos itself: that the simulation is deterministic, and that the checker accepts a correct history and rejects
// one with a falsified answer.
import { Option, type Command } from "commander";
import { huntPlan } from "../../extensions/simulation/hunt/hunt-plan.js";
import { backendNamed, systemNamed } from "../../plan/index.js";
import { simulateAndJudge } from "../../extensions/simulation/run/simulate-and-judge.js";
import { exitCodes, jsonLines, type ExitCode } from "../../run/index.js";
import { judge, linearizable } from "../../checker/index.js";
import { formatDuration } from "../../common/index.js";
import { capabilitiesOf, whyNoClocks, nodeNames } from "../../cluster/index.js";
import { whyNoDiskHolder, whyNoInterceptors } from "../../cluster/index.js";
import { composeFileIn, probeCompose } from "../../docker/compose/index.js";
import type { HistoryEvent, JsonValue } from "../../history/index.js";
import type { Finding as ProbeFinding } from "../../docker/index.js";
import { kubernetesChecks, namedContext } from "../../extensions/kubernetes/index.js";
import type { Session } from "../cli.js";
import { flagOf, joinRepeated } from "../run-options.js";
import type { Terminal } from "../terminal.js";

interface DoctorFlags {
  readonly system?: string;
  /** `compose`, `kubernetes`, `profile` and `allow` may each hold several values, separated by commas. */
  readonly compose?: string;
  readonly kubernetes?: string;
  readonly context?: string;
  readonly profile?: string;
  readonly allow?: string;
}

/** One line of the output, and one entry of the document of `--json`. */
interface Finding {
  /** The name of what was checked, such as "docker: engine". */
  readonly what: string;
  readonly works: boolean;
  /** What was found, or why it does not work. */
  readonly detail: string;
  /** Whether the user's test can run even if this does not work. */
  readonly optional: boolean;
}

export function registerDoctor(command: Command, session: Session): void {
  command
    .description(
      "Check which backends and faults work on this machine, and say what to install for the others. The needs of your compose file or system come first. Minos also confirms that its checker detects a falsified answer.",
    )
    .option(
      "--compose <file>",
      "Check what this compose file needs. (default: the compose file in the current folder)",
      joinRepeated,
    )
    .addOption(
      new Option("--kubernetes <path>", "Check what these manifests need.")
        .argParser(joinRepeated)
        .conflicts("compose"),
    )
    .addOption(new Option("--context <name>", "Check your rights in this context of Kubernetes.").conflicts("compose"))
    .addOption(flagOf("profile"))
    .addOption(flagOf("allow"))
    .option("--system <name>", "Check what this system needs, and list the faults that it does not support.")
    .action(async (flags: DoctorFlags) => {
      session.exitCode = await performDoctor(flags, session.terminal);
    });
}

async function performDoctor(flags: DoctorFlags, terminal: Terminal): Promise<ExitCode> {
  const startedMs = performance.now();

  const findings: Finding[] = [];
  const show: Show = (found) => {
    for (const finding of found)
      terminal.out(`${markOf(finding, terminal)} ${finding.what.padEnd(26)} ${finding.detail}`);
    findings.push(...found);
    return found.every(({ works }) => works);
  };

  const isForKubernetes = (flags.kubernetes ?? flags.context) !== undefined;
  await (isForKubernetes ? checkKubernetes(flags, show) : checkMachine(flags, show, terminal));

  show([await storeFinding()]);
  const isCheckerSound = show(selfTest());

  const tookMs = Math.round(performance.now() - startedMs);
  terminal.out(terminal.colors.dim(`the checks took ${formatDuration(tookMs)}`));
  terminal.document({ findings, took_ms: tookMs });

  if (!isCheckerSound) return exitCodes.crash;
  const lacksRequirement = findings.some(({ works, optional }) => !works && !optional);
  return lacksRequirement ? exitCodes.unknown : exitCodes.valid;
}

/** Prints and collects some findings, and returns whether all of them work. */
type Show = (found: readonly Finding[]) => boolean;

async function checkMachine(
  { system, compose, profile, allow }: DoctorFlags,
  show: Show,
  terminal: Terminal,
): Promise<void> {
  const file = compose ?? (system === undefined ? composeFileIn(".") : undefined);
  const project = { file: file?.split(",") ?? [], profiles: profile?.split(","), allow: allow?.split(",") };
  const isDockerOptional = file === undefined;

  const { probeDocker, probeEngine, probePackets } = await import("../../docker/index.js");
  if (file === undefined && system !== undefined) show(await systemFindings(system));

  const engine = await probeEngine((line) => terminal.err(line));
  const hasEngine = show(findingsOfProbes("docker", { engine }, isDockerOptional));
  if (hasEngine) {
    const ofCompose = await probeCompose(file === undefined ? undefined : project);
    show(findingsOfProbes("compose", ofCompose, isDockerOptional));
  }
  // These probes test what --on docker needs. They are slow, so they are skipped for a compose file, which does not use
  // that backend.
  if (hasEngine && file === undefined) {
    const ofDocker = { ...(await probeDocker()), "packet rules": await probePackets() };
    show(findingsOfProbes("docker", ofDocker, true));
  }

  show(machineFindings(file === undefined));
}

/** Each check builds on the ones before it, so the first failure ends them. */
async function checkKubernetes({ kubernetes, allow }: DoctorFlags, show: Show): Promise<void> {
  const { findingOf } = await import("../../docker/index.js");
  const options = kubernetes === undefined ? undefined : { manifests: kubernetes.split(","), allow: allow?.split(",") };

  for (const [name, check] of Object.entries(await kubernetesChecks(namedContext(), options))) {
    const works = show(findingsOfProbes("kubernetes", { [name]: await findingOf(check) }, false));
    if (!works) return;
  }
}

function markOf({ works, optional }: Finding, { colors }: Terminal): string {
  if (works) return colors.green("✓");
  return optional ? colors.yellow("–") : colors.red("✗");
}

/** Turns the results of Docker's probes, by name, into findings whose names begin with `area`. */
const findingsOfProbes = (
  area: string,
  probed: Readonly<Record<string, ProbeFinding>>,
  optional: boolean,
): readonly Finding[] =>
  Object.entries(probed).map(([what, probe]) => ({
    what: `${area}: ${what}`,
    works: probe.works,
    detail: probe.works ? probe.detail : probe.reason,
    optional,
  }));

/** The finding about something that only some faults need. `whyMissing` is null if this machine has it. */
const optionalAbility = (what: string, whyMissing: string | null): Finding => ({
  what,
  works: whyMissing === null,
  detail: whyMissing ?? "this machine has the programs for them",
  optional: true,
});

/** Finds out whether the system is installed, and which faults it does not support on local nodes. Starts no node. */
async function systemFindings(name: string): Promise<readonly Finding[]> {
  const unsupported: Finding[] = [];
  const { findingOf } = await import("../../docker/index.js");

  const loaded = await findingOf(async () => {
    const system = await systemNamed(name);
    const size = { nodes: nodeNames(3), replication: 3 };
    const cluster = await backendNamed("local").create({ system, ...size, runId: "doctor", directory: "." });
    for (const [what, capability] of Object.entries(capabilitiesOf(cluster, system)))
      if (!capability.able) unsupported.push(optionalAbility(`local: ${what}`, `unsupported: ${capability.reason}`));
    return `${system.name} ${system.version}`;
  });
  return [...findingsOfProbes("system", { [name]: loaded }, false), ...unsupported];
}

/** Whether this machine has the programs for the faults that work inside a node's process or on its disk. */
const machineFindings = (withClocks: boolean): readonly Finding[] => [
  optionalAbility("crash points", whyNoInterceptors()),
  optionalAbility("power cuts", whyNoDiskHolder()),
  ...(withClocks ? [optionalAbility("clock faults", whyNoClocks())] : []),
  { what: "Node.js", works: true, detail: process.version, optional: false },
];

/** Simulates one seed of the included store twice. Both runs must give the same history, without a violation. */
async function storeFinding(): Promise<Finding> {
  const system = await systemNamed("store");
  const deterministic = await system.deterministic?.();
  if (deterministic === undefined)
    return { what: "store", works: false, detail: "it cannot be simulated", optional: false };

  const plan = huntPlan(1, { system, deterministic, timeLimitMs: 2_000, ratePerS: 50 });
  const first = await simulateAndJudge(plan, system, deterministic);
  const second = await simulateAndJudge(plan, system, deterministic);

  const isSameHistory = jsonLines(first.run.events) === jsonLines(second.run.events);
  const works = isSameHistory && first.verdict.valid !== false;
  const problem = isSameHistory ? first.verdict.summary : "two simulations of the same seed gave different histories";
  const detail = works ? "simulated seed 1 twice, with the same history" : problem;
  return { what: "store", works, detail, optional: false };
}

/** A history of two puts and a read that returns `last`. */
function sampleHistory(last: JsonValue): readonly HistoryEvent[] {
  const steps: readonly (readonly [string, JsonValue, JsonValue])[] = [
    ["put", 1, { previous: null }],
    ["put", 2, { previous: 1 }],
    ["get", null, last],
  ];
  return steps.flatMap(([name, input, output], index): HistoryEvent[] => [
    { type: "invoke", time: index * 10 + 1, process: 0, thread: 0, node: null, function: name, key: "k", input },
    { type: "ok", time: index * 10 + 5, process: 0, function: name, key: "k", output },
  ]);
}

/** The checker must accept a read of the last value, and reject a stale read. */
function selfTest(): readonly Finding[] {
  const verdictOf = (last: JsonValue) =>
    judge({ mode: "history", events: sampleHistory(last), checker: linearizable("cas-register"), initial: null });
  const correct = verdictOf(2);
  const falsified = verdictOf(1);
  return [
    { what: "correct history", works: correct.valid === true, detail: correct.summary, optional: false },
    {
      what: "falsified answer",
      works: falsified.valid === false,
      detail: `caught: ${falsified.summary}`,
      optional: false,
    },
  ];
}
