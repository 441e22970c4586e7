// minos doctor: says what works on this machine, and what is missing.
//
// The command first checks what the user's system needs, and then what only some faults need. The checks of the
// extensions follow. Last, it tests that the checker accepts a correct history and rejects one with a falsified answer.
import type { Command } from "commander";
import { judge, linearizable } from "../../checker/index.js";
import { capabilitiesOf, nodeNames } from "../../cluster/index.js";
import type { HistoryEvent, JsonValue } from "../../history/index.js";
import { backendNamed, systemNamed } from "../../plan/index.js";
import { exitCodes, type ExitCode } from "../../run/index.js";
import type { Session } from "../cli.js";
import { partsOfCommands } from "../extension.js";
import {
  findingsOfProbes,
  machineFindings,
  optionalAbility,
  type DoctorFlags,
  type Finding,
  type Show,
} from "../findings.js";
import { doctorLines } from "../doctor-text.js";
import type { Terminal } from "../terminal.js";
import { refuseOptions } from "../unused-options.js";

export function registerDoctor(command: Command, session: Session): void {
  command
    .description(
      "Check which backends and faults work on this machine, and say what to install for the others. The needs of your compose file or system come first. Minos also confirms that its checker detects a falsified answer.",
    )
    .option("--system <name>", "Check what this system needs, and list the faults that it does not support.")
    .action(async (flags: DoctorFlags) => {
      // The check of a compose file or of manifests replaces that of a system.
      const subject = ["compose", "kubernetes", "context"].find((name) => command.getOptionValueSource(name) === "cli");
      if (subject !== undefined) refuseOptions(command, ["system"], `with --${subject}`);
      session.exitCode = await performDoctor(flags, session.terminal);
    });
}

async function performDoctor(flags: DoctorFlags, terminal: Terminal): Promise<ExitCode> {
  const startedMs = performance.now();

  const findings: Finding[] = [];
  const show: Show = (found) => {
    findings.push(...found);
    return found.every(({ works }) => works);
  };

  const ofExtensions = partsOfCommands().flatMap((parts) => parts.checks?.(flags) ?? []);
  if (!ofExtensions.some(({ isOfSubject }) => isOfSubject)) await checkMachine(flags, show, terminal);
  for (const checks of ofExtensions) await checks.perform(show, terminal);

  const isCheckerSound = show(selfTest());

  const tookMs = Math.round(performance.now() - startedMs);
  for (const line of doctorLines(findings, terminal.colors)) terminal.out(line);
  terminal.document({ findings, took_ms: tookMs });

  if (!isCheckerSound) return exitCodes.crash;
  const lacksRequirement = findings.some(({ works, optional }) => !works && !optional);
  return lacksRequirement ? exitCodes.unknown : exitCodes.valid;
}

async function checkMachine({ system }: DoctorFlags, show: Show, terminal: Terminal): Promise<void> {
  const { probeDocker, probeEngine, probePackets } = await import("../../docker/index.js");
  if (system !== undefined) show(await systemFindings(system));

  const engine = await probeEngine((line) => terminal.err(line));
  const hasEngine = show(findingsOfProbes("docker", { engine }, true));
  if (hasEngine) {
    const ofDocker = { ...(await probeDocker()), "packet rules": await probePackets() };
    show(findingsOfProbes("docker", ofDocker, true));
  }

  show(machineFindings(true));
}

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
