// docs/commands.md, made from the commands themselves.
import type { Command } from "commander";
import { exitCodes } from "../run/index.js";
import { loadCommands } from "../cli/all-commands.js";
import { programOf } from "../cli/cli.js";
import { examplesOf } from "../cli/examples.js";
import { helpOfExtension } from "../cli/extension.js";
import { createTerminal, jsonHelp } from "../cli/terminal.js";
import { table } from "./table.js";

const registered = await loadCommands();

/** The page that explains a command; the others need none. */
const guides: Readonly<Record<string, string>> = {
  "minos run": "verdict.md",
  "minos campaign": "hunt.md#campaigns",
  "minos hunt": "hunt.md",
  "minos replay": "simulation.md#repeat-a-failing-run",
  "minos shrink": "debug.md#shrink-a-run",
  "minos check": "checker.md",
  "minos report": "debug.md#the-report",
  "minos logs": "debug.md#the-logs",
  "minos init": "own-system.md",
  "minos check-system": "own-system.md#3-check-the-setup-and-hunt",
  "minos merge": "hunt.md#use-many-machines",
  "minos ci": "ci.md",
};

const guideOf = (invocation: string): string | undefined => guides[invocation] ?? helpOfExtension(invocation)?.guide;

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

/** Matches a span of code, or a flag outside of one. A flag takes along the value that follows it in some sentences. */
const codeOrFlag =
  /`[^`]*`|(?<![\w-])--(?:on (?:local|docker)|on-violation freeze|nemesis deep|set \w+=\w+|[a-z][a-z-]*)/g;

/** Turns a help text into Markdown: a flag becomes code, and the path of a page becomes a link. */
function markdownOf(text: string): string {
  return text
    .replaceAll(codeOrFlag, (found) => (found.startsWith("`") ? found : `\`${found}\``))
    .replaceAll(/docs\/([\w-]+\.md)(#[\w-]+)?/g, "[$1]($1$2)");
}

/** An argument or an option, as the help shows it. */
interface Entry {
  readonly term: string;
  readonly description: string;
  /** The heading under which `--help-all` lists it. */
  readonly heading?: string | undefined;
}

function optionsOf(command: Command): readonly Entry[] {
  const help = command.createHelp();
  return help
    .visibleOptions(command)
    .filter((option) => !option.name().startsWith("help") && option.description !== jsonHelp)
    .map((option) => ({
      term: option.flags,
      description: help.optionDescription(option),
      heading: option.helpGroupHeading,
    }));
}

function argumentsOf(command: Command): readonly Entry[] {
  const help = command.createHelp();
  return help.visibleArguments(command).map((argument) => ({
    term: help.argumentTerm(argument),
    description: help.argumentDescription(argument),
    heading: "Arguments:",
  }));
}

/** A list of the entries for each of their headings. */
function listsOf(entries: readonly Entry[]): readonly string[] {
  const byHeading = Map.groupBy(entries, ({ heading = "Options:" }) => heading);
  return [...byHeading].flatMap(([heading, listed]) => [
    `**${heading.replace(/:$/, "")}**`,
    listed.map(({ term, description }) => `- \`${term}\`: ${markdownOf(description)}`).join("\n"),
  ]);
}

const linkTo = (invocation: string): string => `[${invocation}](#${invocation.replaceAll(" ", "-")})`;

/** The section of one command. An option that a command of `earlier` has in the same words is only named. */
function section(invocation: string, command: Command, earlier: readonly (readonly [string, Command])[]): string {
  const explainedIn = ({ term, description }: Entry): string | undefined =>
    earlier.find(([, other]) =>
      optionsOf(other).some((option) => option.term === term && option.description === description),
    )?.[0];
  const options = Map.groupBy(optionsOf(command), explainedIn);

  const references = [...options].flatMap(([other, shared]) => {
    if (other === undefined) return [];
    if (invocation === "minos campaign" && other === "minos run")
      return `A campaign also takes the options of ${linkTo(other)}.`;

    const names = shared.map(({ term }) => `\`${term.replace(/ [<[].*/, "")}\``);
    return `See ${linkTo(other)} for ${new Intl.ListFormat("en").format(names)}.`;
  });

  return [
    `## ${invocation}`,
    markdownOf(command.description()),
    ["```sh", ...examplesOf(command), "```"].join("\n"),
    "**Usage**",
    `    ${command.createHelp().commandUsage(command)}`,
    ...listsOf([...argumentsOf(command), ...(options.get(undefined) ?? [])]),
    ...references,
  ].join("\n\n");
}

export function commandsDocument(): string {
  const commands = [...allCommands()];
  const overview = commands.map(([invocation, command]) => {
    const guide = guideOf(invocation);
    return [
      linkTo(invocation),
      command.summary(),
      guide === undefined ? "" : `[${guide.replace(/#.*/, "")}](${guide})`,
    ];
  });
  return `# Commands

Look up what a command does and which options it takes. In a terminal, \`--help\` shows the few options that most people need,
and \`--help-all\` shows the same text as this page.

\`\`\`sh
minos run --help
\`\`\`

The [glossary](glossary.md) explains
terms such as *history*, *workload* and *seed*.

${table(["command", "what it does", "guide"], overview)}

These rules hold for all commands:

- A duration needs a unit, as in \`500ms\`, \`60s\`, \`2m\` or \`1h\`.
- With \`--json\` a command prints one JSON document on standard output, also when it fails.
  \`minos trace\` prints one object per line.
- Progress and errors go to standard error.
- The [exit code](verdict.md) is ${exitCodes.valid} for valid, ${exitCodes.violation} for a violation, ${exitCodes.unknown} for unknown, ${exitCodes.usage} for wrong usage, and ${exitCodes.crash} if Minos crashed.

${commands.map(([invocation, command], at) => section(invocation, command, commands.slice(0, at))).join("\n\n")}

This page is made by \`tools/generated-docs.ts\`.
`;
}
