// Plants assertions in Jar with the real SDKs of Antithesis. It needs Go, python3-venv and their registries.
import { execFileSync } from "node:child_process";
import { chmodSync, copyFileSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import type { Verdict, Violation } from "../../checker/index.js";
import { lenientRequirements, minos, temporaryFolder } from "../testing/minos.js";
import { jarClient, jarFile, jarModule, jarProgram } from "./jar.js";

/** The old one empties the file at each start. The new one appends, and fails an assertion about cgo by itself. */
const oldGo = "v0.7.2";
const newGo = "v0.9.0";
const python = "antithesis==0.4.0";
const programs = mkdtempSync(join(tmpdir(), "minos-assertions-"));

function buildInGo(version: string): void {
  const cwd = join(programs, version);
  cpSync(jarFile("server"), cwd, { recursive: true });
  copyFileSync(jarFile("assertions/planted.go"), join(cwd, "planted.go"));
  writeFileSync(join(cwd, "main.go"), readFileSync(join(cwd, "main.go"), "utf8").replace("log.Fatal(", "giveUp("));
  const cache = { GOMODCACHE: join(programs, "modules"), GOFLAGS: "-modcacherw" };
  const env = { ...process.env, ...cache, CGO_ENABLED: "0", GOTOOLCHAIN: "local" };
  execFileSync("go", ["get", `github.com/antithesishq/antithesis-sdk-go@${version}`], { cwd, env, stdio: "pipe" });
  execFileSync("go", ["build", "-trimpath", "-o", "fails", "."], { cwd, env });
  for (const name of ["holds", "exits"]) copyFileSync(join(cwd, "fails"), join(cwd, name));
}

beforeAll(() => {
  for (const version of [oldGo, newGo]) buildInGo(version);
  const folder = join(programs, python);
  execFileSync("python3", ["-m", "venv", join(programs, "venv")]);
  execFileSync(join(programs, "venv/bin/pip"), ["install", "--quiet", "--target", join(folder, "site"), python]);
  copyFileSync(jarFile("assertions/planted.py"), join(folder, "fails"));
  copyFileSync(jarProgram("plain"), join(folder, "plain"));
}, 600_000);

afterAll(() => rmSync(programs, { recursive: true }));

/** Only a run notes what its faults had done before a violation, and `minos check` judges the history alone. */
const withoutConditions = (violation: Violation) => ({
  ...violation,
  window: { ...violation.window, conditions: undefined },
});

/** Runs a plan, and checks that `minos check` of the stored run says the same of its assertions. */
async function judged(cwd: string, plan: object, args: readonly string[], sdk = oldGo): Promise<Verdict> {
  writeFileSync(join(cwd, "plan.json"), JSON.stringify({ seed: 1, requirements: lenientRequirements, ...plan }));
  const options = { cwd, environment: { JARS: join(programs, sdk) } };
  const ended = await minos(["run", "--json", "--plan", "plan.json", ...args], options);
  expect([0, 1], ended.out).toContain(ended.code);
  const checked = await minos(["check", "--json", "results/latest"], options);
  const verdict = JSON.parse(ended.out) as Verdict;
  const { results } = JSON.parse(checked.out) as { results: Verdict[] };
  expect([checked.code, results[0]?.violations], ended.err).toEqual([
    ended.code,
    verdict.violations.map(withoutConditions),
  ]);
  return verdict;
}

/** A violation ends the run, or the test would time out. */
const restart = (node: string) => ({
  time_limit_ms: 3_600_000,
  faults: [{ kind: "kill", target: { by: "name", nodes: [node] }, at_ms: 300, for_ms: 300, glitch: true }],
});
const failedIn = ({ violations }: Verdict) => violations.map(({ fingerprint }) => fingerprint);
const bothLives = ["this is not the first life", "this is the first life"].map((id) => `assertion/assertions/${id}`);

test.for([
  [oldGo, "local"],
  [newGo, "local"],
  [python, "local"],
  [oldGo, "docker"],
] as const)("an assertion fails before a restart, and another after it: %s on %s", async ([sdk, on]) => {
  const args = [...jarModule, "--set", "variant=fails", "--on", on];
  const verdict = await judged(temporaryFolder(), restart("n1"), args, sdk);
  expect(failedIn(verdict)).toEqual(bothLives);
  expect(verdict.summary).toMatch(
    /assertion\. At [\d.]+ s, during no fault, node n1 failed the assertion "this is not the first life" at \S+:\d+, with \{"life":1\}\./,
  );
});

test("a confined node is valid if it fails an assertion only after an injected error", async () => {
  const cwd = temporaryFolder();
  const jar = JSON.stringify(jarFile("system.mjs"));
  const module = `import jar from ${jar}; export default { ...jar({ variant: "holds" }), confined: "never-root" };`;
  writeFileSync(join(cwd, "confined.mjs"), module);
  const target = { by: "name", nodes: ["n1"] };
  const faults = [
    { kind: "crash-point", point: "write log.#", how: "EIO", target, at_ms: 500, for_ms: 1_000, glitch: true },
    { kind: "power-cut", target, at_ms: 3_000, for_ms: 500, glitch: true },
  ];
  const verdict = await judged(cwd, { time_limit_ms: 6_000, faults }, ["--system", "./confined.mjs"], newGo);
  expect(verdict.summary).toMatch(/^Valid: .* Assertions: 2 reached, 0 failed\./);
  expect(verdict.warnings).toContainEqual(expect.stringMatching(/^n1 had a reason to fail "the disk has failed"/));
  const history = readFileSync(join(cwd, "results/latest/history.jsonl"), "utf8");
  expect(history).toContain('"id":"the node starts","state":"reached"');
  expect(verdict).toHaveProperty(
    "not_tested",
    expect.arrayContaining([expect.objectContaining({ id: "assertion the moon is full" })]),
  );
});

test("compose keeps a failure that the engine's restart erases, from any user on a read-only root", async () => {
  const cwd = temporaryFolder();
  const image = `minos.local/jar-assertions:${process.pid}`;
  mkdirSync(join(cwd, "data"));
  chmodSync(join(cwd, "data"), 0o777);
  copyFileSync(join(programs, oldGo, "exits"), join(cwd, "exits"));
  writeFileSync(join(cwd, "Dockerfile"), "FROM scratch\nCOPY --chown=1234 . /app/\n");
  execFileSync("docker", ["build", "--quiet", "--tag", image, cwd]);
  onTestFinished(() => void execFileSync("docker", ["rmi", image]));
  // With two volumes, each file of the container can be a crash point.
  const rights = { user: "1234", read_only: true, cap_drop: ["ALL"], volumes: ["/app/data", "/other"] };
  const db = { image, command: ["/app/exits", "/app/data", ":7001"], restart: "always", ...rights };
  const own = { election_timeout: "300ms", recovery_bound: "5s", boot_timeout: "10s" };
  writeFileSync(join(cwd, "compose.yaml"), JSON.stringify({ services: { db }, "x-minos": own }));
  const target = { by: "name", nodes: ["db"] };
  const faults = [
    { kind: "crash-point", point: "write *", how: "hang", target, at_ms: 300, for_ms: 500, glitch: true },
  ];
  const verdict = await judged(cwd, { ...restart("db"), faults }, ["--compose", "compose.yaml", ...jarClient]);
  expect(failedIn(verdict)).toEqual(bothLives);
  expect(JSON.stringify(verdict)).toContain("app/data/log.#");
  expect(JSON.stringify(verdict)).not.toContain("minos-assertions");
});
