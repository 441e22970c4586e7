// An option that a command accepts has its effect, or is refused. The table names what each way to call a command uses, and the test
// tries all its other options. So a new option fails here until each way either uses or refuses it.
import { cpSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import type { Command, Option } from "commander";
import { expect, test } from "vitest";
import { loadCommands } from "./all-commands.js";
import { programOf, withSubcommands } from "./cli.js";
import { invocationOf } from "./examples.js";
import { createTerminal } from "./terminal.js";
import { folderWith } from "./testing/perform.js";
import "../extensions/jobs/extension.js";
import "../extensions/simulation/extension.js";
import "../system/extension.js";

/** `uses` lists the options that have an effect. Where nearly all have one, `ignores` lists the others. */
type Way = { readonly line: string } & ({ readonly uses: string } | { readonly ignores: string });

const ofRealRun = "context toxiproxy base-image crash-point-file";
const ofEveryReplay = "set seed allow-code results";
const ofTools = "junit sarif results";

const waysByCommand: Readonly<Record<string, readonly Way[]>> = {
  "minos run": [
    { line: "--on simulation", ignores: `${ofRealRun} freeze-for` },
    { line: "--on local", ignores: "context base-image freeze-for" },
    { line: "--dry-run", ignores: "junit sarif" },
  ],
  "minos hunt": [
    {
      line: "--resume latest",
      uses: `resume budget parallel shrink-budget context ${ofTools}`,
    },
    {
      line: "--on simulation",
      uses: `on seed runs budget time-limit rate parallel system program set workload consistency mutant shrink-budget known-bugs keep-going no-keep-going shard resume dry-run ${ofTools}`,
    },
    { line: "--on local", ignores: "context base-image job" },
    { line: "--dry-run", ignores: "resume junit sarif" },
  ],
  "minos campaign": [
    {
      line: "--resume latest",
      uses: `resume parallel budget events dry-run context allow-code require-system ${ofTools}`,
    },
    { line: "--on simulation --seed 1..2", ignores: "explain context toxiproxy base-image job freeze-for" },
    { line: "campaign.yaml", ignores: "explain name plan job" },
    { line: "--dry-run", ignores: "junit sarif" },
  ],
  "minos report": [
    { line: "run", uses: "html svg png edn issue" },
    { line: ".", uses: "html" },
    { line: "run/history.jsonl", uses: "html svg png edn issue" },
  ],
  "minos logs": [{ line: "run", uses: "around node grep errors" }],
  "minos replay": [
    { line: "replay.json", uses: `on any-build trace ${ofEveryReplay}` },
    { line: "replay.json --trace", uses: `on any-build trace from to node key all ${ofEveryReplay}` },
    { line: "replay.json --on local", uses: `on any-build runs rate ${ofEveryReplay}` },
    { line: "real", uses: `budget find system-version context ${ofEveryReplay}` },
  ],
  "minos ci add": [
    { line: "", uses: "find name title known-bad measure park allow-code regressions budget results context" },
  ],
  "minos ci renew": [{ line: "", uses: "regressions budget" }],
  "minos clean": [
    { line: "--older 7d", uses: "older results dry-run" },
    { line: "", ignores: "dry-run" },
  ],
  "minos init": [{ line: "", uses: "compose kubernetes" }],
  "minos jobs": [{ line: "github campaign.yaml", uses: "workers shards budget" }],
  "minos doctor": [
    { line: "--compose compose.yaml", ignores: "system" },
    { line: "--kubernetes deploy", ignores: "system" },
  ],
};

/** The commands that work in one way, and so read all their options. */
const withOneWay = [
  "check",
  "check-system",
  "shrink",
  "trace",
  "ci",
  "merge",
  "systems",
  "maelstrom",
  "maelstrom test",
];

const program = programOf(await loadCommands(), { terminal: createTerminal(false), exitCode: 0 });
const commands = withSubcommands(program).filter((command) => command !== program);

test("each command is listed", () => {
  const listed = [...Object.keys(waysByCommand), ...withOneWay.map((name) => `minos ${name}`)];

  expect(listed).toEqual(expect.arrayContaining(commands.map(invocationOf)));
});

const optionsOf = (command: Command | null): readonly Option[] =>
  command === null || command === program ? [] : [...command.options, ...optionsOf(command.parent)];

/** A value that the option's parser accepts, so that the command itself has to refuse it. */
function argumentsOf(option: Option): readonly string[] {
  const { long = "", required, argChoices, flags } = option;
  if (!required) return [long];

  const byPlaceholder = [
    [/duration|time|age/, "1s"],
    [/i\/n/, "1/2"],
    [/--field/, "Data=value"],
    [/--function/, "fetch=get"],
    [/name=/, "a=1"],
    [/<(?:file|path|name|folder)>/, "sample"],
  ] as const;
  return [long, argChoices?.[0] ?? byPlaceholder.find(([pattern]) => pattern.test(flags))?.[1] ?? "1"];
}

const ways = Object.entries(waysByCommand).flatMap(([name, ofCommand]) => ofCommand.map((way) => ({ name, way })));

test.each(ways)("$name $way.line refuses each option that it does not use", async ({ name, way }) => {
  const stored = resolve("test/stored-formats/files");
  const plan = JSON.parse(readFileSync(join(stored, "run/plan.json"), "utf8")) as object;
  const { cwd, minos } = folderWith({
    "campaign.yaml": "{ plan: { on: simulation }, matrix: { seed: [1, 2] } }",
    "real/plan.json": JSON.stringify({ ...plan, on: "local" }),
  });
  cpSync(join(stored, "run"), join(cwd, "run"), { recursive: true });
  cpSync(join(stored, "stale-read.replay.json"), join(cwd, "replay.json"));

  const isUnused = (option: Option): boolean =>
    "uses" in way
      ? ![...way.uses.split(" "), "json", "help-all"].includes(option.name())
      : way.ignores.split(" ").includes(option.name());
  const command = commands.find((candidate) => invocationOf(candidate) === name) ?? null;
  const unused = optionsOf(command).filter(isUnused);
  expect(unused).not.toEqual([]);

  const words = `${name} ${way.line}`.split(" ").slice(1).filter(Boolean);
  for (const option of unused) {
    const { code, err } = await minos(...words, ...argumentsOf(option));

    expect.soft([code, err], option.long).toEqual([254, expect.stringContaining(option.long ?? "")]);
    expect.soft(err, "the option is refused, and not its value").toMatch(/no effect|only|cannot be|does not|needs/);
  }
});
