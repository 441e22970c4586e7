// minos doctor: reports what works on this machine, first for the system that the user wants to test. It also tests the
// checker on a correct history and on one with a falsified answer.
import type { Command } from "commander";
import { huntPlan } from "../../campaign/index.js";
import { backendNamed, simulateAndJudge, systemNamed } from "../../plan/index.js";
import { exitCodes, jsonLines } from "../../run/index.js";
import { judge, linearizable } from "../../checker/index.js";
import { formatDuration } from "../../common/index.js";
import { capabilitiesOf, whyNoClocks, nodeNames } from "../../cluster/index.js";
import { whyNoDiskHolder, whyNoInterceptors } from "../../cluster/index.js";
import { composeFileIn, probeCompose } from "../../docker/compose/index.js";
import type { HistoryEvent, JsonValue } from "../../history/index.js";
import type { Finding as ProbeFinding } from "../../docker/index.js";
import type { Session } from "../cli.js";
import { flagOf, withEarlier } from "../run-options.js";

interface Finding {
  readonly what: string;
  readonly works: boolean;
  readonly detail: string;
  /** The user's test can do without it. */
  readonly optional: boolean;
}

export function registerDoctor(command: Command, session: Session): void {
  command
    .description(
      "report what works on this machine, first for your compose file or system, and whether the checker detects a falsified answer",
    )
    .option("--compose <file>", "check what this compose file needs (default: the one in this folder)", withEarlier)
    .addOption(flagOf("profile"))
    .addOption(flagOf("allow"))
    .option("--system <name>", "check what this system needs, and list the faults that it cannot take")
    .action(async ({ system, compose, profile, allow }: Readonly<Record<string, string | undefined>>) => {
      const { terminal } = session;
      const { colors } = terminal;
      const startedMs = performance.now();
      const findings = [] as Finding[];
      const file = compose ?? (system === undefined ? composeFileIn(".") : undefined);
      const project = { file: file?.split(",") ?? [], profiles: profile?.split(","), allow: allow?.split(",") };
      const show = (found: readonly Finding[]): boolean => {
        for (const { what, works, detail, optional } of found) {
          const mark = works ? colors.green("✓") : optional ? colors.yellow("–") : colors.red("✗");
          terminal.out(`${mark} ${what.padEnd(26)} ${detail}`);
        }
        findings.push(...found);
        return found.every(({ works }) => works);
      };
      const { probeDocker, probeEngine, probePackets } = await import("../../docker/index.js");
      const isOptional = file === undefined;
      if (isOptional && system !== undefined) show(await systemFindings(system));
      if (show(named("docker", { engine: await probeEngine((line) => terminal.err(line)) }, isOptional))) {
        show(named("compose", await probeCompose(isOptional ? undefined : project), isOptional));
        // A compose file needs none of these, and they are slow.
        if (isOptional) show(named("docker", { ...(await probeDocker()), "packet rules": await probePackets() }, true));
      }
      show([...machineFindings(isOptional), await storeFinding()]);
      const isSound = show(selfTest());
      const tookMs = Math.round(performance.now() - startedMs);
      terminal.out(colors.dim(`the checks took ${formatDuration(tookMs)}`));
      terminal.document({ findings, took_ms: tookMs });
      const lacks = findings.some(({ works, optional }) => !works && !optional);
      session.exitCode = isSound ? (lacks ? exitCodes.unknown : exitCodes.valid) : exitCodes.crash;
    });
}

const named = (where: string, probed: Readonly<Record<string, ProbeFinding>>, optional: boolean): readonly Finding[] =>
  Object.entries(probed).map(([what, one]) => ({
    what: `${where}: ${what}`,
    works: one.works,
    detail: one.works ? one.detail : one.reason,
    optional,
  }));

/** A part that only some faults need. `lacking` says why this machine does not have it. */
const ability = (what: string, lacking: string | null): Finding => ({
  what,
  works: lacking === null,
  detail: lacking ?? "this machine has the programs for them",
  optional: true,
});

/** Whether the system is installed, and the faults that its local nodes cannot take. Starts nothing. */
async function systemFindings(name: string): Promise<readonly Finding[]> {
  const unsupported: Finding[] = [];
  const { findingOf } = await import("../../docker/index.js");
  const loaded = await findingOf(async () => {
    const system = await systemNamed(name);
    const size = { nodes: nodeNames(3), replication: 3 };
    const cluster = await backendNamed("local").create({ system, ...size, runId: "doctor", directory: "." });
    for (const [what, capability] of Object.entries(capabilitiesOf(cluster, system)))
      if (!capability.able) unsupported.push(ability(`local: ${what}`, `unsupported: ${capability.reason}`));
    return `${system.name} ${system.version}`;
  });
  return [...named("system", { [name]: loaded }, false), ...unsupported];
}

const machineFindings = (withClocks: boolean): readonly Finding[] => [
  ability("crash points", whyNoInterceptors()),
  ability("power cuts", whyNoDiskHolder()),
  ...(withClocks ? [ability("clock faults", whyNoClocks())] : []),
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
  const same = jsonLines(first.run.events) === jsonLines(second.run.events);
  const works = same && first.verdict.valid !== false;
  const problem = same ? first.verdict.summary : "one seed gave two histories";
  const detail = works ? "simulated seed 1 twice, with the same history" : problem;
  return { what: "store", works, detail, optional: false };
}

/** A history of two puts and a read that returns `last`. */
function control(last: JsonValue): readonly HistoryEvent[] {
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

function selfTest(): readonly Finding[] {
  const verdictOf = (last: JsonValue) =>
    judge({ mode: "history", events: control(last), checker: linearizable("cas-register"), initial: null });
  const green = verdictOf(2);
  const canary = verdictOf(1);
  return [
    { what: "correct history", works: green.valid === true, detail: green.summary, optional: false },
    { what: "falsified answer", works: canary.valid === false, detail: `caught: ${canary.summary}`, optional: false },
  ];
}
