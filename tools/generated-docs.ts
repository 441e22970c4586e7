// Generates docs and schemas from the code, so that they cannot go stale.
//   npx tsx tools/generated-docs.ts   writes them; a test compares them.
import "../extensions/install.js";
import { readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { requirementNames, requirementTable, measureIds } from "../checker/index.js";
import { forwardingPage, movedPages } from "../site/moved.js";
import { runOptions } from "../run/index.js";
import { mutants } from "../system/store/mutants/index.js";
import { catalogue } from "../system/index.js";
import { expectedOf } from "../system/store/mutants/testing/expected.js";
import { allWorkloads } from "../workloads/index.js";
import { apiDocument } from "./api-document.js";
import { campaignSchemaText, planSchemaText } from "./campaign-schema.js";
import { causesDocument } from "./causes-document.js";
import { commandsDocument } from "./commands-document.js";
import { conformanceDocument } from "./conformance-document.js";
import { compositionSchemaText, faultSchemaText, trialSchemaText } from "./fault-schema.js";
import { faultKindsDocument, faultsDocument } from "./faults-document.js";
import { filled } from "./filled.js";
import { capitalized, wrapped } from "./prose.js";
import { describeBoard, scoreboardFile, type Scoreboard } from "./scoreboard.js";
import { faultsJson } from "./systems/faults.js";
import { readmeOf, resultsPage, systemsPage } from "./systems/pages.js";
import { workloadsDocument } from "./workloads-document.js";
import { readmeWithFinds, yardstickPage } from "./yardstick/page.js";
import { table } from "./table.js";

function plansDocument(): string {
  const rows = runOptions.map(({ name, field = name, flag, type }) => [`\`${field}\``, `\`--${flag}\``, type.allowed]);
  return filled("docs/plans.md", { fields: table(["field", "option", "allowed"], rows) });
}

/** Turns the name of a measure, such as "confirmed faults", into a quantity, such as "number of confirmed faults". */
function quantityOf(name: string, unit: string): string {
  if (unit === "share" || unit === "ms" || name.startsWith("mean ")) return name;
  return name.startsWith("fewest ") ? name.replace("fewest", "smallest number of") : `number of ${name}`;
}

function strengthDocument(): string {
  const items = requirementNames().map((key) => {
    const { description, default: given, isOfPresets = false, ofFunction } = requirementTable()[key];
    const [unit, name, meaning] = description;

    // Verdicts call a measure by its name, so the page gives that name too.
    const bound = key.startsWith("max_") ? "must not exceed" : "must reach";
    const title = `- **\`${key}\`**: The ${quantityOf(name, unit)} ${bound} this value.`;

    const sentences = [title, ...meaning.split("; ").map((clause) => `${capitalized(clause)}.`)];
    const condition = ofFunction === undefined ? "" : `, if the workload calls \`${ofFunction}\``;
    if (typeof given === "number") sentences.push(`Default: ${given}${condition}.`);
    return { isOfPresets, text: wrapped(sentences.join(" "), "  ") };
  });

  const listOf = (ofPresets: boolean): string =>
    items.flatMap(({ isOfPresets, text }) => (isOfPresets === ofPresets ? [text] : [])).join("\n");
  return filled("docs/verdict.md", { requirements: listOf(false), "requirements of presets": listOf(true) });
}

/** The rest of this schema is not generated. */
function verdictSchemaText(): string {
  const ids = measureIds()
    .map((id) => `\n            "${id}"`)
    .join(",");
  const text = readFileSync("docs/schemas/verdict.schema.json", "utf8");
  return text.replace(/("measure": \{.*?"enum": \[)[^\]]*/s, `$1${ids}\n          `);
}

function mutantsPage(): string {
  const board = JSON.parse(readFileSync(scoreboardFile, "utf8")) as Scoreboard;
  return filled("bench/MUTANTS.md", { scoreboard: describeBoard(board, [...mutants.keys()]) });
}

function mutantsReadme(): string {
  const rows = [...mutants.values()].map(({ id, kind, title, description, schedule }) => [
    `\`${id}\``,
    kind,
    `**${title}.** ${description}`,
    schedule,
    kind === "control" ? "no bug" : `${expectedOf(id).realCluster.shows}: ${expectedOf(id).realCluster.why}`,
  ]);
  return filled("system/store/mutants/README.md", {
    schedules: table(["id", "kind", "bug", "schedule", "real machines"], rows),
  });
}

export const generatedDocs: Readonly<Record<string, () => string>> = {
  "docs/commands.md": commandsDocument,
  "docs/plans.md": plansDocument,
  "docs/causes.md": causesDocument,
  "test/conformance/README.md": conformanceDocument,
  "docs/verdict.md": strengthDocument,
  "docs/schemas/verdict.schema.json": verdictSchemaText,
  "docs/api.md": apiDocument,
  "docs/faults.md": faultsDocument,
  "docs/fault-kinds.md": faultKindsDocument,
  "docs/schemas/campaign.schema.json": campaignSchemaText,
  "docs/schemas/plan.schema.json": planSchemaText,
  "docs/schemas/fault.schema.json": faultSchemaText,
  "docs/schemas/trial.schema.json": trialSchemaText,
  "docs/schemas/composition.schema.json": compositionSchemaText,
  "docs/workloads.md": () => workloadsDocument(allWorkloads().values()),
  "docs/systems.md": systemsPage,
  "bench/SYSTEMS.md": resultsPage,
  "bench/MUTANTS.md": mutantsPage,
  "system/store/mutants/README.md": mutantsReadme,
  "bench/YARDSTICK.md": yardstickPage,
  "README.md": readmeWithFinds,
  "CONTRIBUTING.md": () =>
    filled("CONTRIBUTING.md", { example: `\`\`\`js\n${readFileSync("examples/library/own-check.mjs", "utf8")}\`\`\`` }),
  "system/faults.json": faultsJson,
  ...Object.fromEntries(
    Object.entries(movedPages).map(([name, place]) => [`docs/${name}`, () => forwardingPage(place)]),
  ),
  ...Object.fromEntries((await catalogue()).map((entry) => [`system/${entry.name}/README.md`, () => readmeOf(entry)])),
};

const invoked = process.argv[1];
if (invoked !== undefined && resolve(invoked) === resolve("tools/generated-docs.ts")) {
  for (const [path, make] of Object.entries(generatedDocs)) {
    writeFileSync(path, make());
    console.log(path);
  }
}
