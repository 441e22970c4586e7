// minos replay: repeats a failed run in the way of its mode. `replay-find.ts` does that for a run on real nodes.
import type { Command, Option } from "commander";
import { modeOf, readRepro } from "../../campaign/index.js";
import { UsageError } from "../../common/index.js";
import type { Register } from "../cli.js";
import { modesWithCommands, type ReplayOfMode } from "../extension.js";
import { allowCodeOption, contextOption, largestSeed, numberOption, resultsOption } from "../options.js";
import { joinRepeated } from "../run-options.js";
import { realReplay } from "./replay-find.js";

/** The options that a replay takes in every mode. */
export interface SharedReplayFlags {
  readonly results: string;
  readonly allowCode?: boolean;
  readonly set?: string;
  readonly seed?: number;
}

/** Loads the replay of each mode, because the command shows the options of all. */
export async function loadReplay(): Promise<Register> {
  const ofExtensions = await Promise.all(
    modesWithCommands().map(async (mode) => ({ mode, replay: await mode.loadReplay() })),
  );

  return (command, session) => {
    const owners = addOptions(command, [realReplay, ...ofExtensions.map(({ replay }) => replay)]);
    command.action(async (path: string) => {
      const repro = readRepro(path);
      const replay = ofExtensions.find(({ mode }) => mode === modeOf(repro.plan))?.replay ?? realReplay;
      assertOptionsFit(command, owners, replay);
      session.exitCode = await replay.perform(repro, command, session.terminal);
    });
  };
}

/** For each option that only one mode takes, the replay of that mode. */
type Owners = ReadonlyMap<Option, ReplayOfMode>;

function addOptions(command: Command, replays: readonly ReplayOfMode[]): Owners {
  const owners = new Map<Option, ReplayOfMode>();
  for (const replay of replays) {
    const earlierCount = command.options.length;
    replay.addOptions(command);
    for (const option of command.options.slice(earlierCount)) owners.set(option, replay);
  }

  command
    .description(
      "Repeat a failed run, to see its failure again or to check a fix.\n\nA simulated run repeats exactly, from the replay file that `minos hunt` wrote. On real nodes the timing differs each time, so Minos repeats the run until it fails again, or until enough repeats have passed to call the bug fixed.",
    )
    .argument("<run>", "The replay file of a simulated hunt, or the folder of a run on real nodes.")
    .option(
      "--set <name=value>",
      "Change a setting of the system, as NAME=VALUE. The run may then differ from the recorded one.",
      joinRepeated,
    )
    .addOption(
      numberOption(
        "--seed <n>",
        "Use another seed. This changes the timing, so the run differs from the recorded one.",
        [0, largestSeed],
      ),
    )
    .addOption(allowCodeOption())
    .addOption(contextOption())
    .addOption(resultsOption())
    .option("--json", "Print the result as one JSON document, which is the same on every machine.");
  return owners;
}

/** Throws UsageError for an option that the user has given, and that this replay would ignore. */
function assertOptionsFit(command: Command, owners: Owners, replay: ReplayOfMode): void {
  for (const [option, owner] of owners) {
    if (owner === replay || command.getOptionValueSource(option.attributeName()) !== "cli") continue;
    throw new UsageError(`${option.long} works only with ${owner.subject}`, "leave the option out to replay this run");
  }
}
