// minos doctor: reports what works on this machine, and what is unsupported and why. It also tests the
// checker on a correct history and on one with a falsified answer.
import type { Command } from "commander";
import { huntPlan } from "../../campaign/index.js";
import { backendNamed, simulateAndJudge, systemNamed } from "../../plan/index.js";
import { exitCodes, jsonLines } from "../../run/index.js";
import { judge, linearizable } from "../../checker/index.js";
import {
  capabilitiesOf,
  findFaketime,
  findProgram,
  installFaketime,
  nodeNames,
  within,
  type System,
  formatDuration,
} from "../../cluster/index.js";
import { probeCompose } from "../../docker/compose/index.js";
import type { HistoryEvent, JsonValue } from "../../history/index.js";
import type { Finding as ProbeFinding } from "../../docker/index.js";
import type { Session } from "../cli.js";

/** These limits keep the command under a minute, even with a slow engine. */
const dockerLimitMs = 30_000;
const packetsLimitMs = 15_000;

interface Finding {
  readonly what: string;
  readonly works: boolean;
  readonly detail: string;
  /** A machine without it can still do everything else. */
  readonly optional: boolean;
}

export function registerDoctor(program: Command, session: Session): void {
  program
    .command("doctor")
    .summary("say what works here, and what is missing")
    .description(
      "report what works on this machine, what is unsupported and why, and whether the checker detects a falsified answer",
    )
    .action(async () => {
      const { terminal } = session;
      const { colors } = terminal;
      const startedMs = performance.now();
      const system = await systemNamed("store");
      const ofMinos = selfTest();
      const findings = [
        ...(await localFindings(system)),
        ...(await simulationFindings(system)),
        ...(await dockerFindings(system)),
        ...ofMinos,
      ];
      for (const { what, works, detail, optional } of findings) {
        const mark = works ? colors.green("✓") : optional ? colors.yellow("–") : colors.red("✗");
        terminal.out(`${mark} ${what.padEnd(24)} ${detail}`);
      }
      const tookMs = Math.round(performance.now() - startedMs);
      terminal.out(colors.dim(`looked at in ${formatDuration(tookMs)}`));
      terminal.document({ findings, took_ms: tookMs });
      const lacks = findings.some(({ works, optional }) => !works && !optional);
      const ofMachine = lacks ? exitCodes.unknown : exitCodes.valid;
      session.exitCode = ofMinos.every(({ works }) => works) ? ofMachine : exitCodes.crash;
    });
}

/** Lists the faults that this kind of cluster does not support for the store. Starts nothing. */
async function unsupportedFindings(
  where: "local" | "docker" | "simulation",
  system: System,
): Promise<readonly Finding[]> {
  const cluster = await backendNamed(where).create({
    system,
    nodes: nodeNames(3),
    replication: 3,
    runId: "doctor",
    directory: ".",
  });
  return Object.entries(capabilitiesOf(cluster, system)).flatMap(([name, capability]) =>
    capability.able
      ? []
      : [{ what: `${where}: ${name}`, works: false, detail: `unsupported: ${capability.reason}`, optional: true }],
  );
}

async function localFindings(system: System): Promise<readonly Finding[]> {
  const faketime = findFaketime();
  const proxy = findProgram("toxiproxy-server");
  return [
    { what: "Node.js", works: true, detail: process.version, optional: false },
    { what: "store", works: true, detail: `build ${system.buildHash?.slice(0, 12) ?? "unknown"}`, optional: false },
    { what: "local", works: true, detail: "processes on loopback through the built-in proxy", optional: false },
    {
      what: "toxiproxy-server",
      works: proxy !== null,
      detail: proxy ?? "not on PATH; the built-in proxy is used (docker: see docs/backends.md#containers)",
      optional: true,
    },
    { what: "libfaketime", works: faketime !== null, detail: faketime ?? installFaketime, optional: true },
    ...(await unsupportedFindings("local", system)),
  ];
}

/** Simulates one seed twice. Both runs must give the same history, without a violation. */
async function simulationFindings(system: System): Promise<readonly Finding[]> {
  const deterministic = await system.deterministic?.();
  if (deterministic === undefined)
    return [{ what: "simulation", works: false, detail: "the store cannot be simulated", optional: false }];
  const plan = huntPlan(1, { system, deterministic, timeLimitMs: 2_000, ratePerS: 50 });
  const first = await simulateAndJudge(plan, system, deterministic);
  const second = await simulateAndJudge(plan, system, deterministic);
  const same = jsonLines(first.run.events) === jsonLines(second.run.events);
  const works = same && first.verdict.valid !== false;
  const problem = same ? first.verdict.summary : "one seed gave two histories";
  const detail = works ? "virtual time in this process; seed 1 twice, the same bytes" : problem;
  return [{ what: "simulation", works, detail, optional: false }, ...(await unsupportedFindings("simulation", system))];
}

async function dockerFindings(system: System): Promise<readonly Finding[]> {
  const { probeDocker, probePackets } = await import("../../docker/index.js");
  const probe = await within(dockerLimitMs, probeDocker());
  if (probe === null) {
    const detail = `it did not answer within ${formatDuration(dockerLimitMs)}`;
    return [{ what: "docker: engine", works: false, detail, optional: true }];
  }
  const found = (what: string, finding: ProbeFinding, where = "docker"): Finding => ({
    what: `${where}: ${what}`,
    works: finding.works,
    detail: finding.works ? finding.detail : finding.reason,
    optional: true,
  });
  if (!probe.engine.works) {
    const engine = found("engine", probe.engine);
    return [{ ...engine, detail: `${engine.detail}${probe.hint === null ? "" : `; ${probe.hint}`}` }];
  }
  const [packets, compose] = await Promise.all([
    within(packetsLimitMs, probePackets()),
    within(packetsLimitMs, probeCompose()),
  ]);
  const late: ProbeFinding = { works: false, reason: `not found out within ${formatDuration(packetsLimitMs)}` };
  return [
    found("engine", probe.engine),
    found("internal networks", probe.internalNetworks),
    found("Toxiproxy's image", probe.officialToxiproxy),
    found("Toxiproxy's binary", probe.toxiproxyBinary),
    found("socket counters", probe.socketCounters),
    found("limits", probe.limits),
    found("packet rules", packets ?? late),
    ...(await unsupportedFindings("docker", system)),
    found("program", compose?.program ?? late, "compose"),
    found("packet filters", compose?.filters ?? late, "compose"),
  ];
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
    { what: "green control", works: green.valid === true, detail: green.summary, optional: false },
    { what: "falsified answer", works: canary.valid === false, detail: `caught: ${canary.summary}`, optional: false },
  ];
}
