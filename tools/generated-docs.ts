// Generates docs and schemas from the code, so that they cannot go stale.
//   npx tsx tools/generated-docs.ts   writes them; a test compares them.
import { readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { causes } from "../checker/index.js";
import { knobs, type Knob } from "../plan/index.js";
import { mutants, type Mutant } from "../system/store/mutants/index.js";
import { faultsDocument } from "../nemesis/index.js";
import { catalogue } from "../system/index.js";
import { workloads, workloadsDocument } from "../workloads/index.js";
import { campaignSchemaText, planSchemaText } from "./campaign-schema.js";
import { commandsDocument } from "./commands-document.js";
import { compositionSchemaText, faultSchemaText } from "./fault-schema.js";
import { faultTableSection } from "./fault-table.js";
import { realRateCells, realRatesFile, realRatesHead, type RealRates } from "./real-rates.js";
import { cellsOf, describeConditions, scoreboardFile, tableHead, type Scoreboard } from "./scoreboard.js";
import { faultsJson } from "./systems/faults.js";
import { readmeOf, systemsPage } from "./systems/pages.js";
import { yardstickPage } from "./yardstick/page.js";
import { table } from "./table.js";

const defaultOf = ({ usual, type }: Knob): string => (usual === null ? "" : type.wordOf(usual));

function plansDocument(): string {
  return `# Plans

On this page you look up the fields of a plan. A plan decides everything about a run.

\`\`\`sh
npx minos run --plan store/latest/plan.json    # exit code 1 if it finds a violation again
\`\`\`

This repeats the latest run with the same faults. You can also write a plan yourself, in YAML or JSON:

\`\`\`yaml
nodes: 3
workload: set
nemesis: kill,partition
time_limit_ms: 1m
\`\`\`

- Every field is optional. An option on the command line overrides the field.
- A duration is a text with its unit, such as \`20s\`, or a number of milliseconds.
- An unknown field is an error.

${table(
  ["field", "option", "meaning", "allowed", "default"],
  knobs.map((knob) => [`\`${knob.name}\``, `\`--${knob.flag}\``, knob.help, knob.type.allowed, defaultOf(knob)]),
)}

A plan file can have three more fields:

| field | meaning |
| --- | --- |
| \`faults\` | a list of faults, instead of those that \`nemesis\` draws ([faults](faults.md)) |
| \`floors\` | what the run must reach to be valid ([floors](test-strength.md#floors)) |
| \`workload: { name, options }\` | a workload with options of its own ([workloads](workloads.md)) |

This page is made by \`tools/generated-docs.ts\`.
`;
}

function unknownDocument(): string {
  const rows = Object.entries(causes).map(([cause, [, meaning, advice]]) => [`\`${cause}\``, meaning, advice]);
  return `# Unknown verdicts

On this page you look up why a run proves nothing, and what to do about it.

\`\`\`sh
npx minos run --on simulation --keys 500 --rate 20 --seed 1    # exit code 2: too many keys for the load
\`\`\`

The line \`why\` names the cause, and \`next\` says what removes it. Each further cause that does not follow from it gets a line \`also\`.
A cause in this table can bring about those below it, so Minos names the highest one first.
In \`verdict.json\` and \`--json\`, each reason of a run has its \`cause\`, and the first one has \`advice\`.

${table(["cause", "meaning", "what to do"], rows)}

This page is made by \`tools/generated-docs.ts\`.
`;
}

const shownBy: Readonly<Record<Mutant["realCluster"]["shows"], string>> = {
  yes: "yes",
  rarely: "rarely",
  no: "no",
  never: "no bug",
};

function mutantSection(mutant: Mutant): string {
  const { id, kind, title, story, schedule, checkers, classes, realCluster, patch } = mutant;
  const conviction =
    kind === "control"
      ? "A control: no check may report it."
      : `Found by ${checkers.join(", ")}: ${classes.join(", ")}.`;
  return `## ${id}: ${title}

${story}

Schedule: ${schedule}

${conviction} On real machines: ${shownBy[realCluster.shows]}; ${realCluster.why}. Planted in \`system/store/${patch.file}\`.
\`minos run --mutant ${id}\`
`;
}

function scoreboardSection(): string {
  const board = JSON.parse(readFileSync(scoreboardFile, "utf8")) as Scoreboard;
  return `\`npm run mutants -- --write\` measures this table:

${describeConditions(board)}

${table(tableHead, board.rows.map(cellsOf))}`;
}

function realRatesSection(): string {
  const rates = JSON.parse(readFileSync(realRatesFile, "utf8")) as RealRates;
  return `This table shows how often a bug shows on real processes, with the default plan and the seeds ${rates.rows[0]?.seeds ?? ""}.
An unknown run counts as one without a violation. The interval is that of Wilson (1927).

- ${rates.machine}
- ${rates.note}
- made by \`tools/real-rates.ts\` from the summaries of campaigns

${table(realRatesHead, realRateCells(rates))}`;
}

function mutantsDocument(): string {
  const all = [...mutants.values()];
  const rows = all.map(({ id, kind, title, checkers, classes, realCluster }) => [
    `\`${id}\``,
    kind,
    title,
    checkers.join(", "),
    classes.join(", "),
    shownBy[realCluster.shows],
  ]);
  return `# Planted bugs

On this page you choose a bug to plant in the store, and see how reliably Minos finds it.

\`\`\`sh
npx minos run --mutant M14 --seed 1    # exit code 1: a stale read
\`\`\`

Each bug changes one place in the store's source. Minos applies it to a copy; the store itself stays
correct. For each bug, a test plays the schedule below on a small cluster, until a check finds the
bug. The correct store passes the same schedules. \`system/store/regressions/\` keeps a simulated run of each bug.

| column | meaning |
| --- | --- |
| kind | *must*: a hunt has to find the bug. *should*: a hunt may miss it. *control*: looks like a bug but is correct, so no check may report it |
| checkers, classes | the checks that can find the bug, and the kinds of violation that they report |
| real machines | whether the bug can show on real machines. *rarely*: only by a coincidence within one round trip or one fsync. *no*: only if a disk loses or tears writes |

${table(["id", "kind", "bug", "checkers", "classes", "real machines"], rows)}

## The scoreboard

${scoreboardSection()}

## On real processes

${realRatesSection()}

${all.map(mutantSection).join("\n")}
This page is made by \`tools/generated-docs.ts\`.
`;
}

export const generatedDocs: Readonly<Record<string, () => string>> = {
  "docs/commands.md": commandsDocument,
  "docs/plans.md": plansDocument,
  "docs/unknown.md": unknownDocument,
  "docs/mutants.md": mutantsDocument,
  "docs/faults.md": () => faultsDocument(faultTableSection(), readFileSync("examples/library/own-fault.mjs", "utf8")),
  "docs/schemas/campaign.schema.json": campaignSchemaText,
  "docs/schemas/plan.schema.json": planSchemaText,
  "docs/schemas/fault.schema.json": faultSchemaText,
  "docs/schemas/composition.schema.json": compositionSchemaText,
  "docs/workloads.md": () => workloadsDocument(workloads.values()),
  "docs/systems.md": systemsPage,
  "docs/yardstick.md": yardstickPage,
  "system/faults.json": faultsJson,
  ...Object.fromEntries((await catalogue()).map((entry) => [`system/${entry.name}/README.md`, () => readmeOf(entry)])),
};

const invoked = process.argv[1];
if (invoked !== undefined && resolve(invoked) === resolve("tools/generated-docs.ts")) {
  for (const [path, make] of Object.entries(generatedDocs)) {
    writeFileSync(path, make());
    console.log(path);
  }
}
