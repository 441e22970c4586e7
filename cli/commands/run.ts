// minos run: makes one run, shows its progress, and prints the verdict and the path of the report.
// ../run-options.ts declares most of its options, and ../perform-run.ts carries it out.
import { Option, type Command } from "commander";
import * as v from "valibot";
import { parseContent, prepareRun } from "../../plan/index.js";
import { parsedJson, type PartOfHunt } from "../../run/index.js";
import type { Session } from "../cli.js";
import { printDryRun } from "../dry-run.js";
import {
  addRunOptions,
  requestFrom,
  clusterSettingsFrom,
  addFreezeOptions,
  freezeForMs,
  refuseUnusedClusterOptions,
  type RunFlags,
  type FreezeFlags,
} from "../run-options.js";
import { allowCodeOption } from "../options.js";
import { announce, runAndPrint } from "../perform-run.js";
import { addResultOptions } from "../result-files.js";
import { typedOptions } from "../typed-options.js";

interface OwnFlags {
  readonly crashPointFile?: string;
  readonly partOfHunt?: PartOfHunt;
  readonly dryRun?: true;
}

const partOfHuntSchema = v.strictObject({
  endByUnixMs: v.exactOptional(v.number()),
  foundBefore: v.exactOptional(v.array(v.string())),
});

const partOfHuntFrom = (text: string): PartOfHunt => parseContent(partOfHuntSchema, parsedJson(text), "--part-of-hunt");

export function registerRun(command: Command, session: Session): void {
  command.description(
    "Test a system once. Minos starts its nodes, sends requests while it injects faults, checks the answers, and writes a report.\n\nWithout --system, --compose, --kubernetes or --program, Minos tests the system of minos.yaml. Outside a project, it tests the key-value store that comes with it.",
  );
  addRunOptions(command)
    .option(
      "--plan <file>",
      "Read the options from a YAML or JSON file. Options on the command line override the file. Give the plan.json of a stored run to repeat that run.",
    )
    .option(
      "--crash-point-file <file>",
      "Remember in this file at which crash points Minos has killed nodes, so that later runs prefer the untried ones. A crash point is a place where a node changes a file or writes a log line.",
    )
    // A hunt tells its run in --part-of-hunt when the verdict is due, and which violations it knows. Users never give it.
    .addOption(new Option("--part-of-hunt <json>").argParser(partOfHuntFrom).hideHelp())
    .addOption(
      new Option(
        "--dry-run",
        "Check the options and the client, but start no node. Minos prints the roles of the nodes and the faults that they support.",
      ).conflicts(["junit", "sarif"]),
    )
    .addOption(allowCodeOption());
  addResultOptions(command, session.terminal);
  addFreezeOptions(command);

  command.action(async (options: RunFlags & FreezeFlags & OwnFlags) => {
    const { terminal } = session;
    if (options.dryRun) return printDryRun(options, typedOptions(command), terminal);

    const request = requestFrom(options);
    if (terminal.hosted?.admits(request) === false) return;

    const prepared = await prepareRun(request, clusterSettingsFrom(options));
    const { plan } = prepared;
    refuseUnusedClusterOptions(command, [plan.on]);
    const { crashPointFile: memory = null, partOfHunt = {} } = options;
    const runOptions = { freezeForMs: freezeForMs(options, plan), memory, partOfHunt };
    announce(plan, terminal);
    session.exitCode = await runAndPrint({ ...prepared, ...runOptions }, options, terminal);
  });
}
