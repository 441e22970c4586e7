// Installs the packed tarball and vitest into an empty project. Tests `npx --no-install minos run`, the
// package's entries, and the example of `minos-suite/vitest`. With a broken system the example must
// fail, and print the violation, the report's path and a command that reproduces it.
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import { describeAtNight } from "../docker/testing/require-docker.js";
import { isNightly } from "./testing/cases.js";
import { npmEnvironment } from "./testing/environment.js";
import { lenientRequirements } from "./testing/minos.js";
import { usePackedProject } from "./testing/packed-project.js";

const inProject = usePackedProject("vitest", "typescript", "@types/node");

beforeAll(() => {
  const load = { keys: 1, rate_per_s: 40, time_limit_ms: "1s", operation_timeout_ms: "10s" };
  writeFileSync(
    inProject("small.json"),
    JSON.stringify({ nodes: 3, nemesis: "none", seed: 1, ...load, requirements: lenientRequirements }),
  );
});

test("the package holds no tests, maps or pictures, and stays below 600 files and 12.5 MB", () => {
  const own = "node_modules/minos-suite";
  const files = readdirSync(inProject(own), { recursive: true, encoding: "utf8" }).filter(
    (path) => !path.startsWith("node_modules") && statSync(inProject(own, path)).isFile(),
  );
  expect(files.filter((path) => /\.test\.|\/testing\/|\.(map|png)$/.test(path))).toEqual([]);
  expect(files).toEqual(
    expect.arrayContaining([
      "action.yml",
      "cluster/real/boot/program/boot-x64",
      "cluster/real/exits/program/exits-x64",
      "cluster/real/os/program/sockets-x64",
      "extensions/applications/requests/program/capture-x64",
      "cluster/real/interceptor/program/interceptor-x64",
      "system/zookeeper/known-bugs.yaml",
      "system/kafka/scripts/start.sh",
      "cluster/scripts/disk-holder.pl",
      "cluster/scripts/unsynced-names.pl",
      "docker/compose/links/program/late-x64",
      "cluster/scripts/filter.pl",
      "extensions/kubernetes/agent/Dockerfile",
      "extensions/kubernetes/agent/program/main.ts",
      "run/scripts/lag-probe.cjs",
    ]),
  );
  expect(files.length).toBeLessThan(600);
  expect(files.reduce((bytes, path) => bytes + statSync(inProject(own, path)).size, 0)).toBeLessThan(12.5e6);
});

test("the package holds each example and each template of init", () => {
  // npm never packs a .gitignore.
  const listed = execFileSync("git", ["ls-files", "examples", ":!*.gitignore"], { encoding: "utf8" });
  const committed = listed.trim().split("\n");

  const missing = committed.filter((path) => !existsSync(inProject("node_modules/minos-suite", path)));

  expect(missing).toEqual([]);
});

if (isNightly)
  test("publint and attw pass", () => {
    const ran = spawnSync("npm", ["run", "check:package"], { env: npmEnvironment, encoding: "utf8" });
    expect(ran.status, ran.stdout + ran.stderr).toBe(0);
  });

/** What `npx` prints in the project, whatever its exit code. */
function npx(...args: readonly string[]): string {
  return spawnSync("npx", ["--no-install", ...args], { cwd: inProject(), encoding: "utf8" }).stdout;
}

const small = ["minos", "run", "--plan", "small.json", "--json"];

test("npx --no-install minos run on local", () => {
  expect(JSON.parse(npx(...small))).toMatchObject({ valid: true, unknown: [] });
});

if (isNightly)
  test("a mutant can be built from the installed package", () => {
    // Follower reads may or may not show without faults; what counts is that the patched build runs
    // at all.
    const document = JSON.parse(npx(...small, "--mutant", "M15", "--on", "simulation")) as unknown;
    expect(document).toHaveProperty("counts.ok");
  });

test("the client of Kubernetes is left out, and a run that needs it names the command that installs it", () => {
  const manifests = "node_modules/minos-suite/examples/kubernetes/etcd";
  const printed = npx("minos", "run", "--kubernetes", manifests, "--context", "any", "--client", "true", "--json");

  expect(printed).toMatch(/npm install --save-dev --ignore-scripts @kubernetes\/client-node@\d/);
});

test("the first test of docs/library.md runs, and prints only what it asks for", () => {
  const example = readFileSync("examples/library/first-test.mjs", "utf8");
  expect(example.trimEnd().split("\n").length).toBeLessThanOrEqual(30);
  expect(readFileSync("docs/library.md", "utf8")).toContain(example.slice(example.indexOf("import")));
  const ran = spawnSync(process.execPath, ["examples/library/first-test.mjs"], { cwd: inProject(), encoding: "utf8" });
  expect([ran.status, ran.stderr]).toEqual([0, ""]);
  expect(ran.stdout).toMatch(/^Valid.*\n.*report\.html\n$/);
});

test("every entry of the package can be imported", () => {
  const { exports } = JSON.parse(readFileSync("package.json", "utf8")) as { readonly exports: object };
  const entries = Object.keys(exports).filter((entry) => !/json|vitest/.test(entry));
  const script = `for (const entry of ${JSON.stringify(entries)})
    if (Object.keys(await import("minos-suite" + entry.slice(1))).length === 0) throw new Error(entry);`;
  execFileSync(process.execPath, ["--input-type=module", "-e", script], { cwd: inProject(), stdio: "pipe" });
});

await describeAtNight("docker", () => {
  test("npx --no-install minos run on docker", () => {
    expect(JSON.parse(npx(...small, "--on", "docker"))).toMatchObject({ valid: true, unknown: [] });
  });
});

interface Ran {
  readonly code: number | null;
  readonly text: string;
}

function inExample(program: string, args: readonly string[], environment: Readonly<Record<string, string>> = {}): Ran {
  const inherited = Object.entries(process.env).filter(([name]) => !/^(?:VITEST|CI$|GITHUB_|NODE_OPTIONS)/.test(name));
  const { status, stdout, stderr } = spawnSync("npx", ["--no-install", program, ...args], {
    cwd: inProject("examples/vitest"),
    env: { ...Object.fromEntries(inherited), NO_COLOR: "1", ...environment },
    encoding: "utf8",
  });
  return { code: status, text: `${stdout}\n${stderr}` };
}

const dies = `
import { fileURLToPath } from "node:url";
import { clusterTest } from "minos-suite/vitest";
const system = fileURLToPath(new URL("../own-system/shelf-fixed.js", import.meta.url));
const test = clusterTest({ plan: { system, on: "local", nodes: 3, replication: 3 }, results: "dies" });
test("looks at nothing", { timeout: 60_000 }, async ({ cluster }) => {
  await cluster.client("n1").put("x", 1);
  const ended = new Promise((resolve) => cluster.control.onEvent((event) => event.type === "exited" && resolve()));
  const { pid } = await cluster.control.processes.observe(cluster.nodes[1]);
  process.kill(pid, "SIGKILL");
  await ended;
});
`;

function breakShelf(): void {
  const path = inProject("examples/own-system", "shelf-fixed.js");
  const source = readFileSync(path, "utf8");
  const broken = source.replace('shelf("primary")', 'shelf("local")');
  expect(broken).not.toBe(source);
  writeFileSync(path, broken);
}

if (isNightly)
  test("the example type-checks, and a misplaced model is a type error", () => {
    const args = ["--noEmit", "--strict", "--module", "nodenext", "--target", "es2025"];
    const wrong = [
      'import { expect } from "vitest";',
      'import "minos-suite/vitest";',
      "expect([]).toBeLinearizable(7);",
      'expect([]).toSatisfy({ name: "no check" });',
      "expect(1).toSatisfy((value) => value > 0);",
      'import "minos-suite";',
    ];
    writeFileSync(inProject("examples/vitest", "wrong.ts"), wrong.join("\n"));
    const refused = inExample("tsc", [...args, "--checkers", "1", "history.spec.ts", "shelf.spec.ts", "wrong.ts"]);
    expect(refused.text.match(/^\S[^,\n]*/gm), refused.text).toEqual(["wrong.ts(3", "wrong.ts(4"]);
  });

if (isNightly)
  test("the example passes, and nothing of its clusters is kept but the campaign's runs", () => {
    const { code, text } = inExample("vitest", ["run"]);
    expect(code, text).toBe(0);
    expect(text).toMatch(/Tests {2}8 passed \(8\)/);
    expect(readdirSync(inProject("examples/vitest", "results", "vitest"))).toEqual([]);
    expect(readdirSync(inProject("examples/vitest", "results", "register"))).toHaveLength(2);
  });

if (isNightly)
  test("an unexpected node exit fails a test without assertions, and links the report", () => {
    const path = inProject("examples/vitest", "dies.spec.ts");
    writeFileSync(path, dies);
    const { code, text } = inExample("vitest", ["run", "dies.spec.ts"]);
    rmSync(path);
    expect(code, text).toBe(1);
    expect(text).toMatch(/Error: n2 ended by itself \(SIGKILL\)\n\nseed {5}\d+\nreport {3}\S+report\.html\nrerun/);
  });

if (isNightly)
  test("with a broken system the example fails with the violation, a report, the seed and a command that reproduces it", () => {
    breakShelf();
    const { code, text } = inExample("vitest", ["run", "shelf.spec.ts"], { MINOS_SEED: "7" });
    expect(code, text).toBe(1);
    expect(text).toMatch(/Error: violation: .+\nViolation.* returned .*\n/);
    expect(text).toMatch(
      /expected the history to be linearizable by cas-register: it is not\n\n(?:stale read|lost write): /,
    );
    const reports = [...text.matchAll(/^\W*report {3}(\S+)$/gm)].map(([, path]) => path ?? "");
    expect(reports.length).toBeGreaterThanOrEqual(2);
    for (const report of reports) expect(existsSync(report), report).toBe(true);
    expect(text).toMatch(
      /rerun {4}MINOS_SEED=7 npx --no-install vitest run shelf\.spec\.ts -t 'a write is seen through every node'/,
    );
    const again = /rerun {4}npx --no-install minos (run --plan \S+ --allow-code)$/m.exec(text)?.[1] ?? "";
    expect(inExample("minos", again.split(" ")).code).toBe(1);
  });
