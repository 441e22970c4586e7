// Fills in the templates for a rule of your own, and runs them against a box office that is a folder with a file for
// each sold seat. Minos starts no system here, so a run takes about a second.
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { isNightly } from "../../../test/testing/cases.js";
import { documentOf, lenientPlan, lenientRequirements, minos, temporaryFolder } from "../../../test/testing/minos.js";

interface Template {
  readonly language: string;
  readonly source: string;
  readonly command: string;
  /** Each text of the template that is replaced. With CARELESS, `book` sells a seat again. */
  readonly changes: readonly (readonly [RegExp, string])[];
}

const python: Template = {
  language: "python",
  source: "minos_client.py",
  command: "python3 minos_client.py",
  changes: [
    [/^import sys/m, "import os"],
    [/sys\.exit\("fill in connect.*/, "return server"],
    [
      /sys\.exit\("fill in book.*/,
      'try: return bool(open(f"{key}-{seat}", "w" if os.getenv("CARELESS") else "x"))\n    except FileExistsError: return False',
    ],
  ],
};

const javascript: Template = {
  language: "javascript",
  source: "minos-client.mjs",
  command: "node minos-client.mjs",
  changes: [
    [/^import \{ fillIn,/m, 'import { writeFile } from "node:fs/promises";\nimport {'],
    [/fillIn\("connect.*/, "return _server;"],
    [
      /fillIn\("book.*/,
      'return writeFile(_key + "-" + _seat, "", { flag: process.env.CARELESS ? "w" : "wx" }).then(() => true, () => false);',
    ],
  ],
};

const go: Template = {
  language: "go",
  source: "minos-client/main.go",
  command: "go -C minos-client run .",
  changes: [
    [/^import "fmt"/m, 'import ("fmt"; "os")'],
    [/fillIn\("connect"\)/, ""],
    [
      /fillIn\("book"\)\n.*/,
      'return os.Mkdir(key+"-"+string(input), 0o700) == nil || os.Getenv("CARELESS") != "", nil',
    ],
  ],
};

function folderWith({ language, source, changes }: Template, further: Template["changes"] = []): string {
  const cwd = temporaryFolder();
  for (const part of ["library", "rule"])
    cpSync(join("examples/client-scaffold", part, language), cwd, { recursive: true });

  let text = readFileSync(join(cwd, source), "utf8");
  for (const [pattern, replacement] of [...changes, ...further]) text = text.replace(pattern, replacement);
  writeFileSync(join(cwd, source), text);
  return cwd;
}

async function run(cwd: string, command: string, more: readonly string[] = [], environment = {}) {
  const load = ["--time-limit", "1s", "--keys", "1", "--concurrency", "2", "--operation-timeout", "10s"];
  // Without a system there are no nodes, so no minimum can count by node.
  const plan = lenientPlan({ requirements: { ...lenientRequirements, operations_per_node: 0 } });
  const args = ["run", "--client", command, "--nemesis", "none", ...load, ...plan, ...more, "--json"];
  return documentOf(await minos(args, { cwd, environment }));
}

const templates = isNightly ? [python, javascript, go] : [python];
const containing = (text: string): unknown => expect.stringContaining(text);

test.each(templates)(
  "a rule in $language finds a seat that is sold twice, and the stored run keeps that",
  async (template) => {
    const cwd = folderWith(template);

    const ran = await run(cwd, template.command, [], { CARELESS: "1" });

    const verdict = { valid: false, summary: containing("was sold twice") };
    expect(ran).toMatchObject(verdict);
    const checked = await minos(["check", dirname(String(ran["report"])), "--json"], { cwd });
    expect(documentOf(checked)).toMatchObject({ results: [{ valid: false }] });
  },
);

if (isNightly) {
  test.each(templates)("a rule in $language is valid for a careful box office", async (template) => {
    const ran = await run(folderWith(template), template.command);

    expect(ran).toMatchObject({ valid: true, summary: containing("The client's rule holds in") });
  });

  test.each<[string, RegExp, string, string]>([
    ["checks no case", /^ {12}check\(.*/m, "", "has checked no case"],
    ["throws in judge", /first_sales = \{\}/, "1 / 0", "ZeroDivisionError"],
    ["throws in draw", /return "book"/, "return 1 / 0", "ZeroDivisionError"],
    ["never settles", /judge=judge/, "judge=judge, settled=lambda _: False", "did not answer true"],
  ])("a rule that %s gives unknown, with the reason", async (_mistake, pattern, replacement, reason) => {
    const ran = await run(folderWith(python, [[pattern, replacement]]), python.command, ["--recovery-bound", "1s"]);

    expect(ran).toMatchObject({ valid: "unknown", summary: containing(reason) });
  });
}

test("--workload takes a module for any system, and the stored plan needs --allow-code for it", async () => {
  const cwd = temporaryFolder();
  const checker =
    "{ name: 'strict', check: () => ({ valid: false, violations: [{ class: 'no', message: 'Never.' }] }) }";
  const begin =
    "() => ({ next: ({ count }) => (count % 2 ? { function: 'get' } : { function: 'put', input: count }) })";
  writeFileSync(
    join(cwd, "My_load.mjs"),
    `export default { name: 'mine', functions: ['get', 'put'], begin: ${begin}, checker: ${checker} };`,
  );
  const args = ["run", "--on", "simulation", "--time-limit", "1s", "--nemesis", "none", "--json"];

  const ran = documentOf(await minos([...args, "--workload", "./My_load.mjs"], { cwd }));

  expect(ran).toMatchObject({ valid: false, report: containing("/my-load/") });
  const plan = join(dirname(String(ran["report"])), "plan.json");
  const refused = await minos(["run", "--plan", plan], { cwd });
  expect(refused.err).toContain("./My_load.mjs");
  expect(refused.err).toContain("--allow-code");
});
