// docs/commands.md, made from the commands themselves.
import type { Command } from "commander";
import { groupBy } from "../checker/index.js";
import { exitCodes } from "../run/index.js";
import { loadCommands } from "../cli/all-commands.js";
import { programOf } from "../cli/cli.js";
import { createTerminal, jsonHelp } from "../cli/terminal.js";
import { table } from "./table.js";

const registered = await loadCommands();

/** The page that explains a command; the others need none. */
const guides: Readonly<Record<string, string>> = {
  "minos run": "store.md",
  "minos campaign": "campaigns.md",
  "minos hunt": "hunt.md",
  "minos replay": "simulation.md#repeat-a-failing-run",
  "minos shrink": "debug.md#shrink-a-run",
  "minos bisect": "debug.md#find-the-commit",
  "minos check": "checker.md",
  "minos report": "debug.md#the-report",
  "minos trace": "simulation.md#traces",
  "minos logs": "debug.md#the-logs",
  "minos triage": "campaigns.md#triage",
  "minos serve": "campaigns.md#browse-your-runs",
  "minos init": "own-system.md",
  "minos systems": "systems.md",
  "minos check-system": "own-system.md#4-check-the-setup-and-run",
  "minos merge": "campaigns.md#use-many-machines",
  "minos jobs": "campaigns.md#use-many-machines",
  "minos ci": "ci.md",
  "minos maelstrom": "maelstrom.md",
};

/** Every command of `minos` by its full name, such as `minos ci add`. */
function allCommands(): ReadonlyMap<string, Command> {
  const found = new Map<string, Command>();
  const add = (command: Command, before: string): void => {
    for (const inner of command.commands) {
      const invocation = `${before} ${inner.name()}`;
      found.set(invocation, inner);
      add(inner, invocation);
    }
  };
  add(programOf(registered, { terminal: createTerminal(false), exitCode: exitCodes.valid }), "minos");
  return found;
}

const capitalizedWithPeriod = (text: string): string => `${text.slice(0, 1).toUpperCase()}${text.slice(1)}.`;

function optionRows(command: Command): readonly (readonly string[])[] {
  const help = command.createHelp();
  return help
    .visibleOptions(command)
    .filter((option) => !option.name().startsWith("help") && option.description !== jsonHelp)
    .map((option) => [`\`${option.flags}\``, help.optionDescription(option)]);
}

const linkTo = (invocation: string): string => `[${invocation}](#${invocation.replaceAll(" ", "-")})`;

/** The section of one command. An option that a command of `earlier` has in the same words is only named. */
function section(invocation: string, command: Command, earlier: readonly (readonly [string, Command])[]): string {
  const help = command.createHelp();
  const explainedIn = (cells: readonly string[]): string | undefined =>
    earlier.find(([, other]) => optionRows(other).some((row) => row.join() === cells.join()))?.[0];
  const options = groupBy(optionRows(command), explainedIn);
  const rows = [
    ...help
      .visibleArguments(command)
      .map((argument) => [`\`${help.argumentTerm(argument)}\``, help.argumentDescription(argument)]),
    ...(options.get(undefined) ?? []),
  ];
  const shared = [...options].flatMap(([other, some]) => {
    if (other === undefined) return [];
    const names = some.map(([flags = ""]) => flags.replace(/ [<[].*`/, "`"));
    const isLikeRun = invocation === "minos campaign" && other === "minos run";
    return isLikeRun ? `the options of ${linkTo(other)}` : `${names.join(", ")} as in ${linkTo(other)}`;
  });
  return [
    `## ${invocation}`,
    capitalizedWithPeriod(command.description()),
    `    ${help.commandUsage(command)}`,
    ...(rows.length === 0 ? [] : [table(["argument or option", "meaning"], rows)]),
    ...(shared.length === 0 ? [] : [`It ${rows.length === 0 ? "takes" : "also takes"} ${shared.join(", and ")}.`]),
  ].join("\n\n");
}

export function commandsDocument(): string {
  const commands = [...allCommands()];
  const overview = commands.map(([invocation, command]) => {
    const guide = guides[invocation];
    return [
      linkTo(invocation),
      command.summary() || command.description(),
      guide === undefined ? "" : `[${guide.replace(/#.*/, "")}](${guide})`,
    ];
  });
  return `# Commands

Look up what a command does and which options it takes. \`--help\` prints the most common options, and
\`--help-all\` the rest where a command has many:

\`\`\`sh
npx --no-install minos run --help
\`\`\`

${table(["command", "what it does", "guide"], overview)}

- Durations need a unit: \`500ms\`, \`60s\`, \`2m\`, \`1h\`.
- With \`--json\` a command prints one JSON document on standard output, also when it fails.
  \`minos trace\` prints one object per line.
- Progress and errors go to standard error.
- The [exit code](verdict.md) is ${exitCodes.valid} for valid, ${exitCodes.violation} for a violation, ${exitCodes.unknown} for unknown, ${exitCodes.usage} for wrong usage, and ${exitCodes.crash} if Minos crashed.

${commands.map(([invocation, command], at) => section(invocation, command, commands.slice(0, at))).join("\n\n")}

This page is made by \`tools/generated-docs.ts\`.
`;
}
