// minos check-system: tests what the user has written about a system (its client, compose file or module), before any
// verdict relies on that. It makes one smoke test, and prints the flaws that ../check-system/findings.ts finds in it.
import type { Command } from "commander";
import { fittedRatePerS, measuringRunOf } from "../check-system/fitted-load.js";
import { fullRatePerS, smokeTestOf, judgeDescription } from "../check-system/smoke-test.js";
import type { Finding } from "../check-system/findings.js";
import { linesOnViolation, printResult } from "../check-system/result-text.js";
import type { System } from "../../cluster/index.js";
import { UsageError, plural } from "../../common/index.js";
import { exitCodeOf, quoted, readStoredHistory, type ExitCode, type OptionValues, type Run } from "../../run/index.js";
import { prepareRun, sourceOf } from "../../plan/index.js";
import type { Session } from "../cli.js";
import { flagOf, requestFrom, clusterSettingsFrom, type RunFlags } from "../run-options.js";
import { folded } from "../labelled.js";
import { briefNotesTo, performRun } from "../perform-run.js";
import type { Terminal } from "../terminal.js";
import { typedOptions } from "../typed-options.js";
import { contextOption, firstHuntOption, resultsOption } from "../options.js";
import { faultsOf } from "../../nemesis/index.js";

export function registerCheckSystem(command: Command, session: Session): void {
  command
    .description(
      "Find mistakes in your client, compose file or system module before you trust a verdict. Minos runs the system without faults and then with one fault of each kind, and says what you need to correct.\n\nThat takes about 15 s, and for each of four to six faults four election timeouts and the system's recovery.",
    )
    .argument("[system]", "A name from `minos systems`, or a module's path. See docs/system-module.md.")
    .option(
      "--on <backend>",
      "Where the nodes run: local or docker. A compose file always runs in its own containers. (default: local)",
    )
    .option(
      "--nodes <n>",
      "The number of nodes. (default: 3, unless the system has fewer, or allows only another size)",
    )
    .option("--replication <n>", "The number of nodes that hold copies of the same keys. (default: all nodes)")
    .option(
      "--workload <name>",
      "What the clients do, such as register. (default: the first workload for which the client has all functions)",
    )
    .addOption(resultsOption())
    .addOption(contextOption())
    .action(async (file: string | undefined, options: RunFlags) => {
      session.exitCode = await performCheckSystem(file, options, typedOptions(command), session.terminal);
    });
  for (const name of [
    "compose",
    "kubernetes",
    "profile",
    "client",
    "targets",
    "serve",
    "exclude",
    "allow",
    "system_version",
    "settings",
    "consistency",
    "convergence",
    "operation_timeout_ms",
    "recovery_bound_ms",
  ] as const)
    command.addOption(flagOf(name));
}

/** `typed` has the options that the user has typed, which the next command repeats. */
async function performCheckSystem(
  file: string | undefined,
  options: RunFlags,
  typed: readonly string[],
  terminal: Terminal,
): Promise<ExitCode> {
  // By default, all nodes form one replication group.
  const request = requestFrom({ replication: options["nodes"], ...options });
  const tested = file ?? sourceOf(request.flags).file ?? request.flags.system;
  if (tested === undefined)
    throw new UsageError(
      "minos check-system needs a system to check",
      "run minos init first, add --compose FILE and --client COMMAND, or give the path of a system module",
    );

  // A name such as `system.mjs` is a file in this folder, and not a system of the catalogue.
  const isBareFileName = file?.includes(".") === true && !file.includes("/");
  const name = isBareFileName ? `./${file}` : file;
  const flags = { ...request.flags, ...(name === undefined ? {} : { system: name }) };
  const system = await sourceOf(flags).load();
  const cluster = clusterSettingsFrom(options);
  const prepareAt = (ratePerS: number) => prepareSmokeTest({ system, flags, cluster, ratePerS });
  let { prepared, leftOut } = await prepareAt(fullRatePerS);
  const notes = briefNotesTo(terminal);
  let measured: Run | undefined;
  let lowRatePerS: number | undefined;

  const { workDoneTimesIn } = prepared.workload;
  if (workDoneTimesIn !== undefined) {
    terminal.err("measuring how fast the application works, in a short run without faults");
    const measuring = await prepareRun(measuringRunOf(smokeTestOf(system, flags)), cluster);
    measured = await performRun(measuring, options.results, terminal, notes);
    const { directory, verdict } = measured;
    if (verdict.unknown.some(({ code }) => code === "interrupted")) {
      for (const line of linesOnViolation(measured, terminal.colors)) terminal.out(line);
      return exitCodeOf(verdict);
    }

    const ratePerS = fittedRatePerS(workDoneTimesIn(readStoredHistory(directory).events), fullRatePerS);
    if (ratePerS < fullRatePerS / 2) lowRatePerS = ratePerS;
    ({ prepared, leftOut } = await prepareAt(ratePerS));
  }

  const { plan } = prepared;
  const size = plural(plan.nodes, "node");
  const seconds = Math.round(plan.time_limit_ms / 1000);
  const faults = plural(faultsOf(plan.nemesis).length, "fault");
  for (const line of folded("testing", `${tested} on ${size}, with at least ${seconds} s of load and ${faults}`))
    terminal.err(line);
  const result = await performRun(prepared, options.results, terminal, notes);

  // The run that has measured the rate may be the only one with a violation.
  const decisive = measured?.verdict.valid === false && result.verdict.valid !== false ? measured : result;
  const { findings, subject } = await judgeDescription(prepared, result);
  const commands = nextCommands(name, typed);
  return printResult(decisive, { findings: [...findings, ...leftOut], subject, lowRatePerS, commands }, terminal);
}

/** `system` is the argument of this command, if it has one. A hunt takes it as an option. */
function nextCommands(system: string | undefined, typed: readonly string[]) {
  const asArgument = system === undefined ? [] : [quoted(system)];
  const asOption = system === undefined ? [] : [`--system ${quoted(system)}`];
  return {
    again: ["minos check-system", ...asArgument, ...typed].join(" "),
    hunt: ["minos hunt", firstHuntOption, ...asOption, ...typed].join(" "),
  };
}

interface SmokeTestRequest {
  readonly system: System;
  readonly flags: OptionValues;
  readonly cluster: ReturnType<typeof clusterSettingsFrom>;
  readonly ratePerS: number;
}

/** Prepares the smoke test. If the system offers a change of members that this cluster cannot make, `leftOut` says so. */
async function prepareSmokeTest({ system, flags, cluster, ratePerS }: SmokeTestRequest) {
  const prepare = (changesMembers: boolean) =>
    prepareRun(smokeTestOf(system, flags, { ratePerS, changesMembers }), cluster);
  const leftOut: Finding[] = [];

  try {
    return { prepared: await prepare(system.membership !== undefined), leftOut };
  } catch (error) {
    if (!(error instanceof UsageError) || system.membership === undefined) throw error;
    const advice =
      "a change needs three members, and nodes that Minos can start again (docs/faults.md#membership-changes)";
    leftOut.push({ kind: "missing", message: `Minos did not try a change of members: ${error.message}`, advice });
    // If the refusal had another reason, it is thrown again here.
    return { prepared: await prepare(false), leftOut };
  }
}
