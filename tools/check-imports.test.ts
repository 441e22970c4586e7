// The check finds each kind of violation. `npm test -- checks` runs it on this repository.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { checkTree } from "./check-imports.js";
import { modules, sharedModule } from "./import-rules.js";

let made: string | null = null;
afterEach(() => {
  if (made !== null) rmSync(made, { recursive: true });
  made = null;
});

function tree(files: Readonly<Record<string, string>>): string {
  const root = mkdtempSync(join(tmpdir(), "minos-rules-"));
  made = root;
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  return root;
}

const names = { backend: ["local", "docker"], workload: ["set", "queue"], system: ["store", "etcd"] };
const values = (to: string) => `import { x } from "${to}";\nexport const y = x;\n`;

test("each kind of forbidden import is found, with its place", () => {
  const root = tree({
    "history/index.ts": 'import { x } from "../checker/index.js";\nexport const y = x;\n',
    "checker/index.ts": '\nexport { secret } from "../history/inside.js";\n',
    "reports/index.ts": 'import { nodeName } from "../cluster/index.js";\nexport const z = nodeName;\n',
    "system/store/core/paxos.ts": 'import { readFileSync } from "node:fs";\nexport const r = readFileSync;\n',
    "system/store/core/link.ts": 'import type { Client } from "../client/index.js";\nexport type C = Client;\n',
    "campaign/run.ts": 'export const load = () => import("../cli/index.js");\n',
  });
  expect(checkTree(root, names).problems.toSorted()).toEqual([
    "campaign/run.ts:1: campaign may not import cli",
    'checker/index.ts:2: history\'s inside ("history/inside.js"): import history/index.js',
    "history/index.ts:1: history may not import checker",
    "reports/index.ts:1: reports may import only types of cluster",
    'system/store/core/link.ts:1: system/store/core/ is pure and may import nothing outside itself ("system/store/client/index.js")',
    'system/store/core/paxos.ts:1: system/store/core/ is pure and may import no package, not even "node:fs"',
  ]);
});

test.each([
  'import type { Plan } from "../run/index.js";',
  'import { type Plan } from "../run/index.js";',
  'import type * as run from "../run/index.js";',
  'export type { Plan } from "../run/index.js";',
  'export type * from "../run/index.js";',
  'export type Plan = import("../run/index.js").Plan;',
  'export type Run = typeof import("../run/index.js");',
])("a type may come from a lower folder, but not from a higher one: %s", (code) => {
  const root = tree({ "cluster/a.ts": code, "cluster/b.ts": code.replace("../run/", "../checker/") });

  expect(checkTree(root, names).problems).toEqual(["cluster/a.ts:1: cluster may not import run"]);
});

test("the viewer may take single files from lower folders, and nothing from higher ones", () => {
  const root = tree({
    "reports/viewer/a.ts": values("../../history/inside.js"),
    "reports/viewer/b.ts": 'import type { Plan } from "../../run/index.js";',
  });

  expect(checkTree(root, names).problems).toEqual(["reports/viewer/b.ts:1: reports may not import run"]);
});

/** Each import that the rules allow, of values or of types. */
const allowedImports = Object.entries(modules).flatMap(([from, { may }]) =>
  [sharedModule, ...Object.keys(may)].map((to) => ({ from, to })),
);

test("the rules hold no circle, because no row names a later one", () => {
  const rows = Object.keys(modules);

  expect(allowedImports.filter(({ from, to }) => rows.indexOf(to) > rows.indexOf(from))).toEqual([]);
});

test("the rules let no top-level folder import one that stands above it in ARCHITECTURE.md", () => {
  const architecture = readFileSync(new URL("../ARCHITECTURE.md", import.meta.url), "utf8");
  const table = architecture.slice(architecture.indexOf("## Folders"), architecture.indexOf("not part of the product"));
  const productFolders = [...table.matchAll(/^\| \[?`(\w+)\/`/gm)].map(([, folder]) => folder);
  const highestFirst = ["bench", ...productFolders];
  const depthOf = (module: string): number => highestFirst.indexOf(module.split("/")[0]);

  expect(Object.keys(modules).filter((module) => depthOf(module) < 0)).toEqual([]);
  expect(allowedImports.filter(({ from, to }) => depthOf(to) < depthOf(from))).toEqual([]);
});

test("two folders of a module may not import values from each other, not even by way of a third; types may", () => {
  const root = tree({
    "checker/a/one.ts": values("../b/two.js"),
    "checker/b/two.ts": values("../c/three.js"),
    "checker/c/three.ts": values("../a/other.js"),
    "checker/d/four.ts": 'import type { X } from "../e/five.js";\nexport type Y = X;\n',
    "checker/e/five.ts": values("../d/four.js"),
  });
  expect(checkTree(root, names).problems).toEqual([
    "checker/c/three.ts:1: values are imported in a circle: checker/a > checker/b > checker/c > checker/a",
  ]);
});

test("the later stages of a run may import prepare/ and the top of run/, and no stage imports any other", () => {
  const types = (to: string) => `import type { X } from "${to}";\nexport type Y = X;\n`;
  const root = tree({
    "run/run.ts": values("./judge/allowed.js"),
    "run/execute/allowed.ts": values("../prepare/test.js"),
    "run/judge/allowed.ts": values("../prepare/test.js"),
    "run/judge/shared.ts": types("../run-record.js"),
    "run/execute/real/wrong.ts": types("../../judge/allowed.js"),
    "run/judge/wrong.ts": values("../execute/allowed.js"),
    "run/prepare/wrong.ts": types("../execute/allowed.js"),
  });

  expect(checkTree(root, names).problems.toSorted()).toEqual([
    "run/execute/real/wrong.ts:1: run/execute/ may not import run/judge/, not even types",
    "run/judge/wrong.ts:1: run/judge/ may not import run/execute/, not even types",
    "run/prepare/wrong.ts:1: run/prepare/ may not import run/execute/, not even types",
  ]);
});

test("files may not import values from each other in a circle; types may", () => {
  const root = tree({
    "history/a.ts": values("./b.js"),
    "history/b.ts": 'export * from "./c.js";\n',
    "history/c.tsx": values("./a.js"),
    "history/d.ts": 'import type { X } from "./e.js";\nexport type Y = X;\n',
    "history/e.ts": values("./d.js"),
  });
  expect(checkTree(root, names).problems).toEqual([
    "history/c.tsx:1: values are imported in a circle: history/a > history/b > history/c > history/a",
  ]);
});

test.each([
  ['plan.on === "docker"', "docker"],
  ['"local" !== this.#cluster?.kind', "local"],
  ['workload.name === "bank"', "bank"],
  ['plan.system !== "store"', "store"],
  ['where === "docker"', "docker"],
  ['entry.name === "etcd"', "etcd"],
  ['workloadOf(plan) === "set"', "set"],
  ['switch (on) { case "local": }', "local"],
  ['["set", "queue"].includes(plan.workload.name)', "set"],
  ['const real = new Set(["local"] as const); real.has(test.on.name)', "local"],
  ['const usual = "store"; system === usual', "store"],
])("only plan/ and cli/ may say %s", (code, name) => {
  const root = tree({ "run/a.ts": `\n${code}`, "plan/a.ts": code, "cli/a.ts": code, "run/a.test.ts": code });
  expect(checkTree(root, names).problems).toEqual([`run/a.ts:2: only plan/ and cli/ may compare the name "${name}"`]);
});

test.each([
  'value.kind === "set"',
  'model === "queue"',
  'scope === "local"',
  'typeof plan.system === "string"',
  "plan.workload.name === other.workload.name",
  'console.log("docker", ["local"].includes(folder))',
])("any file may say %s", (code) => {
  expect(checkTree(tree({ "run/a.ts": code }), names).problems).toEqual([]);
});

test.each([
  ["plan.program !== undefined", "program"],
  ["outcome.good?.run.compose", "compose"],
  ['file.hunt["program"]', "program"],
  ['"program" in payload.plan', "program"],
  ["plan?.client", "client"],
  ["const { system, client: command } = givenOptions(request)", "client"],
  ["const isOwn = ({ client }: Plan) => client !== undefined", "client"],
  ["kinds.some(({ compose }) => compose)", "compose"],
])("only a source may say %s", (code, name) => {
  const sources = { "plan/sources/a.ts": code, "extensions/maelstrom/source.ts": code };
  const root = tree({ ...sources, "cli/a.ts": `\n${code}`, "cli/a.test.ts": code });
  expect(checkTree(root, names).problems).toEqual([`cli/a.ts:2: only a source may read "${name}": ask sourceOf(plan)`]);
});

test.each(["lane.client", "const { client } = ports", "run({ program, compose })", "steps[program]"])(
  "%s reads no option of a source",
  (code) => expect(checkTree(tree({ "cli/a.ts": code }), names).problems).toEqual([]),
);

test("only one line outside of a removable folder may import it", () => {
  const root = tree({
    "system/a.ts": values("./store/mutants/index.js"),
    "system/b.ts": 'import type { X } from "./store/mutants/index.js";',
  });
  expect(checkTree(root, names).problems).toEqual([
    "system/b.ts:1: only one line may import system/store/mutants/, and system/a.ts:1 does",
  ]);
});

test.each([
  ["../extensions/streams/index.js", "streams"],
  ["../system/index.js", "system"],
  ["../docker/compose/index.js", "compose"],
])("the base may not import %s, not even its types", (specifier, name) => {
  const root = tree({ "cli/a.ts": `import type { X } from "${specifier}";` });

  expect(checkTree(root, names).problems).toEqual([`cli/a.ts:1: the base may not import the extension ${name}`]);
});

test("only an entry imports the list of extensions", () => {
  const install = values("../extensions/install.js");
  const root = tree({ "cli/all-commands.ts": install, "plan/a.ts": install });

  expect(checkTree(root, names).problems).toEqual(["plan/a.ts:1: only an entry may import the lists of extensions"]);
});

test("an extension imports only the extensions that it declares", () => {
  const root = tree({
    "extensions/formats/a.ts": values("../transactions/index.js"),
    "extensions/formats/b.ts": values("../streams/index.js"),
  });

  expect(checkTree(root, names, new Map([["formats", ["transactions"]]])).problems).toEqual([
    'extensions/formats/b.ts:1: formats imports streams, so it must list that under "needs"',
  ]);
});

test("an extension enters a folder of the base only through its index", () => {
  const root = tree({
    "extensions/jobs/a.ts": values("../../campaign/index.js"),
    "extensions/jobs/b.ts": values("../../campaign/batch/batch.js"),
  });

  expect(checkTree(root, names).problems).toEqual([
    `extensions/jobs/b.ts:1: campaign's inside ("campaign/batch/batch.js"): import campaign/index.js`,
  ]);
});

test("types of cluster are allowed to system, and tests may join modules", () => {
  const root = tree({
    "system/index.ts": 'import type { Client } from "../cluster/index.js";\nexport type C = Client;\n',
    "history/far.test.ts": 'import "../cli/index.js";\n',
  });
  expect(checkTree(root, names)).toEqual({ files: 1, problems: [] });
});

test.each([
  ['error.message.includes("cannot do")', 1],
  ['trouble?.why.includes("no leader")', 1],
  ['interrupted?.startsWith("a client ")', 1],
  ['error === "no reply"', 1],
  ["/timed out/.test(messageOf(thrown))", 1],
  ['lane.label.replace("thread ", "t")', 1],
  ['violation.class === "stale read"', 0],
  ['guarantees.includes("monotonic writes")', 0],
  ['error.reason === "disk-full"', 0],
  ['summary.split("\\n")', 0],
])("%s decides by the wording of a message %i times, which only a reader of another program may", (code, count) => {
  const root = tree({ "run/one.ts": `${code};`, "system/etcd/errors.ts": `${code};` });
  const problem = "run/one.ts:1: decide by a value, and not by the wording of a message";
  expect(checkTree(root, names).problems).toEqual(Array.from({ length: count }, () => problem));
});
