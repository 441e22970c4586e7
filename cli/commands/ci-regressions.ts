// minos ci add, and minos ci renew: the commands that maintain the regressions that `minos ci` runs.
//
// A regression is a failed run that is kept, so that its bug stays fixed. It may name a known-bad build, one that still
// has the bug, to prove that it can detect the bug. `add` turns a failed run into a regression. The system may later
// change so much that the recorded faults no longer trigger the bug, even on the known-bad build. `renew` then searches
// for another run that triggers it.
import { resolve } from "node:path";
import { Option, type Command } from "commander";
import {
  addRegressions,
  chosenRegressions,
  commandOfRegression,
  findOfLatestHunt,
  kindOf,
  measureNames,
  readRegressions,
  SetupWarnings,
  type AddInput,
  type RegressionFile,
} from "../../campaign/index.js";
import { fromHere, plural, UsageError } from "../../common/index.js";
import { exitCodes, type ExitCode } from "../../run/index.js";
import type { Session } from "../cli.js";
import { interruptible } from "../interrupt.js";
import { allowCodeOption, findOption } from "../options.js";
import { printRows, warningRows } from "../rows.js";
import { showMeasuring } from "../repeat-text.js";
import type { Terminal } from "../terminal.js";
import { optionNamesOf, refuseOptionsBut } from "../unused-options.js";

/** Options of the parent command, minos ci. */
interface SharedFlags {
  readonly regressions: string;
  readonly results: string;
  /** In milliseconds. */
  readonly budget?: number;
}

type AddFlags = Pick<AddInput, "measure" | "name" | "title" | "allowCode" | "knownBad" | "park"> & {
  readonly find?: number;
};

const defaultRenewMs = 120_000;

export function registerRegressionCommands(ci: Command, session: Session): void {
  ci.command("add")
    .summary("keep a failed run as a regression")
    .description(
      "Keep a failed run as a regression, so that `minos ci` notices if its bug comes back. A find that is confirmed needs no further run. Minos repeats any other run on real nodes to measure how often it fails. That takes up to 10 minutes, unless you give another --budget.\n\nMinos must see the failure once more to know that the regression can detect it. So add the run before you fix its bug, and the regression is red until the fix. After the fix, name a build that still has the bug with --known-bad. A shrunk run on real nodes and the replay file of a Maelstrom program can be added at any time.",
    )
    .argument(
      "[run]",
      "The failed run: the folder of a stored run, or a replay file that `minos hunt` wrote. (default: the only find of the latest hunt, or its confirmed ones if they are of one run)",
    )
    .addOption(findOption().conflicts("measure"))
    .option("--name <name>", "The name of the regression's folder. (default: made from the bug and the seed)")
    .option("--title <text>", "A line that says what went wrong. (default: taken from the run)")
    .option(
      "--known-bad <build>",
      "A build of the system that still has the bug: the id of a mutant, a patch file or a module. The regression must fail on that build. (default: the mutant of the run)",
    )
    .addOption(
      new Option(
        "--measure <what>",
        "Keep a performance regression, which compares this cost of an operation and does not judge the answers.",
      ).choices(measureNames),
    )
    .addOption(
      new Option(
        "--park",
        "The bug stays open for now. `minos ci` and hunts then accept its failure and no other, and `minos ci` fails once the bug has gone.",
      ).conflicts(["knownBad", "measure"]),
    )
    .addOption(allowCodeOption())
    .action(async (path: string | undefined, flags: AddFlags, add: Command) => {
      refuseOptionsBut(add, [...optionNamesOf(add), "regressions", "budget", "results", "context"], "on minos ci add");
      const shared = ci.opts<SharedFlags>();
      const chosen = path === undefined ? findOfLatestHunt(shared.results) : { run: path, otherCount: 0 };
      const numbers = flags.find === undefined ? {} : { numbers: [flags.find], otherCount: 0 };
      session.exitCode = await performAdd({ ...chosen, ...numbers }, { ...flags, ...shared }, session.terminal);
    });

  ci.command("renew")
    .summary("repair regressions that no longer detect their bug")
    .description(
      "Repair regressions that no longer detect their bug, which can happen when the system's code changes. Minos searches for each bug again in its known-bad build, and keeps the run that shows it. Each search takes up to 2 minutes, unless you give another --budget.",
    )
    .argument("[name...]", "The regressions to renew. (default: all that no longer detect their bug)")
    .action(async (names: readonly string[], _: unknown, renew: Command) => {
      refuseOptionsBut(renew, ["regressions", "budget"], "on minos ci renew");
      session.exitCode = await performRenew(names, ci.opts<SharedFlags>(), session.terminal);
    });
}

async function performAdd(
  { run, numbers, otherCount }: ReturnType<typeof findOfLatestHunt>,
  flags: AddFlags & SharedFlags,
  terminal: Terminal,
): Promise<ExitCode> {
  const warnings = new SetupWarnings();
  const add = (signal: AbortSignal) =>
    showMeasuring(terminal, (observer) =>
      addRegressions({
        ...flags,
        ...observer,
        ...(flags.budget !== undefined && { budgetMs: flags.budget }),
        root: flags.regressions,
        from: run,
        numbers,
        executable: process.argv[1] ?? "",
        resultsFolder: flags.results,
        signal,
        onProgress: terminal.live ? terminal.status : terminal.err,
      }),
    );
  const { added, leftOut } = await warnings.gather(() => interruptible(terminal, null, add));

  const remaining = `The hunt also has ${plural(otherCount, "unconfirmed find")}, so hunt again after the fix.`;
  const notes = [...new Set(added.flatMap((kept) => kept.notes)), ...leftOut, ...(otherCount === 0 ? [] : [remaining])];
  const regressions = added.map(({ folder, regression }) => ({ folder: resolve(folder), regression }));
  const next = commandOfRegression(added[0]?.folder ?? "", { withOthers: true });
  printRows(
    [
      ...added.flatMap(({ folder, regression, requirements }) => [
        { label: terminal.colors.bold("added"), text: regression.title },
        { label: "folder", text: fromHere(folder), isVerbatim: true },
        ...requirements,
      ]),
      ...notes.map((text) => ({ label: "note", text })),
      ...warningRows(warnings),
      { label: "next", text: next, isVerbatim: true },
    ],
    terminal,
  );
  terminal.document({ ...regressions[0], added: regressions, notes, setup_warnings: warnings.list(), next });
  return exitCodes.valid;
}

async function performRenew(names: readonly string[], flags: SharedFlags, terminal: Terminal) {
  const all = readRegressions(flags.regressions);
  const wanted = names.length === 0 ? all : names.flatMap((name) => chosenRegressions(all, name));
  const renewed: { readonly name: string; readonly regression: RegressionFile }[] = [];
  let hasFailed = false;

  await interruptible(terminal, null, async (signal) => {
    for (const regression of wanted) {
      const { name } = regression;
      const { renewal } = kindOf(regression);
      if (renewal === undefined || signal.aborted) continue;

      terminal.status(`${name} …`);
      const reason = names.length > 0 ? "asked for" : await renewal.whyNeeded(regression);
      if (reason === null) continue;
      terminal.err(`${name}: ${reason}`);

      try {
        const options = { huntMs: flags.budget ?? defaultRenewMs, signal, onProgress: terminal.status };
        renewed.push({ name, regression: await renewal.perform(regression, options) });
        terminal.out(`${name}: renewed`);
      } catch (error) {
        if (!(error instanceof UsageError)) throw error;
        hasFailed = true;
        terminal.out(`${name}: not renewed: ${error.message}`);
      }
    }
  });

  if (renewed.length === 0 && !hasFailed) terminal.out("nothing to renew");
  terminal.document({ renewed });
  return hasFailed ? exitCodes.unknown : exitCodes.valid;
}
