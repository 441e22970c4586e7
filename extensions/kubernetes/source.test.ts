// Shows what a test gets from manifests, a client and the options around them. No cluster is needed for that.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { archiveOf, fixedRunsAtOnce, realHuntOf } from "../../campaign/index.js";
import { roomForRepeats } from "../../campaign/batch/machine-room.js";
import { folderWith } from "../../cli/testing/perform.js";
import { servingOf } from "../../cluster/index.js";
import { masked } from "../../history/index.js";
import { readManifests } from "./manifests/read.js";
import { assertNoCode } from "../../plan/foreign-plan.js";
import { planFileOf } from "../../plan/plan-file.js";
import { prepareRun } from "../../plan/prepare.js";
import { rerunLine } from "../../plan/rerun.js";
import "../../system/extension.js";

const password = "correct-horse";
const encodedPassword = Buffer.from(password).toString("base64");

const generatedName = "k3d-build7x2k9";

const files = {
  "deploy/etcd.yaml": `
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: etcd }
spec:
  replicas: 3
  selector: { matchLabels: { app: etcd } }
  template:
    metadata: { labels: { app: etcd } }
    spec: { containers: [{ name: etcd, image: minos.local/etcd, ports: [{ containerPort: 2379 }] }] }
---
apiVersion: v1
kind: Secret
metadata: { name: login }
data:
  first: ${encodedPassword}
stringData:
  second: marmalade
  escaped: "\\"odd\\" pelican"
  folded: >-
    aardvark
    nightingale
`,
  "deploy/production/secret.yaml": "{ kind: Secret, stringData: { third: walrus } }",
  "database.yaml": `
apiVersion: example.test/v1
kind: Database
metadata: { name: db }
spec: { instances: 3, image: "db:1" }
---
x-minos:
  leader: role=primary
  client_secrets:
    PGPASSWORD: db-app/password
`,
  "client.mjs": `process.stdin.on("data", () => console.log('{"id":1,"ok":{"only_leader_serves":true}}'));`,
  kubeconfig: JSON.stringify({
    "current-context": "production",
    clusters: [{ name: "any", cluster: { server: "https://127.0.0.1:1" } }],
    contexts: ["production", "kind-test", generatedName].map((name) => ({ name, context: { cluster: "any" } })),
  }),
};

afterEach(() => void vi.unstubAllEnvs());

function project(context = "kind-test") {
  const { cwd, minos } = folderWith(files);
  vi.stubEnv("KUBECONFIG", join(cwd, "kubeconfig"));
  vi.stubEnv("MINOS_CONTEXT", context);

  const etcd = { kubernetes: join(cwd, "deploy"), system: "etcd" };
  const database = { kubernetes: join(cwd, "database.yaml"), client: `node ${join(cwd, "client.mjs")}` };
  return { cwd, minos, etcd, database };
}

test("without --context, a run lists the contexts and does not take the current one", async () => {
  const { minos } = project("");

  const { code, err } = await minos("run", "--kubernetes", "deploy", "--system", "etcd");

  expect(code).toBe(254);
  expect(err).toContain("production, kind-test");
});

test("the command that repeats a run names its context, which no plan can hold", async () => {
  const { plan, provenance } = await prepareRun({ flags: project().etcd, file: null });

  expect(rerunLine(plan, provenance, "plan.json")).toMatch(/ --context kind-test$/);
  expect(JSON.stringify(plan)).not.toContain("kind-test");
  expect(() => planFileOf({ ...plan, context: "production" }, "plan.json")).toThrow("context");
});

test("a context whose name looks random is not masked", async () => {
  await prepareRun({ flags: project(generatedName).database, file: null });

  expect(masked(`--context ${generatedName}`)).toBe(`--context ${generatedName}`);
});

test("the refusal of somebody else's plan says what its author has allowed", () => {
  expect(() => assertNoCode({ kubernetes: "deploy", allow: "machines" }, "plan.json")).toThrow(
    "deploy, with --allow machines",
  );
});

test("etcd's client keeps its settings, and asks for statuses at the usual port", async () => {
  const { system } = await prepareRun({ flags: { ...project().etcd, settings: "reads=serializable" }, file: null });

  expect(system.documentedWeaknesses?.[0]?.classes).toEqual(["stale read"]);
  expect(system.ports.admin).toBe(2379);
});

test("the recovery bound that a system has on one machine is no promise on Kubernetes", async () => {
  const { plan } = await prepareRun({ flags: project().etcd, file: null });

  expect(plan.assumed_recovery_bound_ms).toBe(60_000);
});

test("a label gives leaders to a client without status, which can say that only they serve", async () => {
  const { system, on } = await prepareRun({ flags: project().database, file: null });

  expect(system.electsLeaders).toBe(true);
  expect(servingOf(system, on.nodeNames?.(3) ?? []).onlyLeaderServes).toBe(true);
});

test("with an operator, even the shortest run of a hunt has room for a trial of 150 s, at normal speed", async () => {
  const { timeLimits, speed } = await realHuntOf(project().database);

  expect(timeLimits.minMs).toBeGreaterThan(150_000);
  expect(speed).toBe(1);
});

test("runs overlap only on request, and never if one of them may cut off machines", async () => {
  const { etcd, cwd } = project();
  const note = vi.fn<(text: string) => void>();

  expect(await fixedRunsAtOnce([etcd], null, note)).toBe(1);
  expect(await fixedRunsAtOnce([etcd], 3, note)).toBe(3);
  expect(await fixedRunsAtOnce([etcd, { ...etcd, allow: "machines" }], 3, note)).toBe(1);
  expect(await roomForRepeats([{ load: "bursts" }], cwd, etcd)).toBe(1);
  expect(note).toHaveBeenCalledOnce();
});

test("a dry run needs neither a context nor a client, and shows no value of a Secret", async () => {
  const { code, out } = await project("").minos("run", "--kubernetes", "deploy", "--dry-run");

  expect(code).toBe(0);
  expect(out).toContain("login");
  for (const secret of [password, encodedPassword, "marmalade"]) expect(out).not.toContain(secret);
});

test("an archive holds the manifests without the values of their Secrets", async () => {
  const { etcd, cwd } = project();
  const { plan } = await prepareRun({ flags: etcd, file: null });

  const { entries, holds } = await archiveOf({ subject: plan, resultFile: join(cwd, "results", "verdict.json") });

  const text = entries.map(({ content }) => String(content)).join("\n");
  const packed = String(entries.find(({ path }) => path.endsWith("etcd.yaml"))?.content);
  const objects = readManifests([folderWith({ "etcd.yaml": packed }).cwd]).objectsIn("any");
  const standIns = objects.find(({ kind }) => kind === "Secret")?.["stringData"] ?? {};
  expect(holds.join()).toContain("etcd.yaml; has stand-ins for the secrets that it declares");
  expect(Object.keys(standIns)).toEqual(["first", "second", "escaped", "folded"]);
  for (const secret of [password, encodedPassword, "marmalade", "pelican", "aardvark", "walrus"])
    expect(text).not.toContain(secret);
});

test("an archive keeps the reference to a Secret that the client needs", async () => {
  const { database, cwd } = project();
  const { plan } = await prepareRun({ flags: database, file: null });

  const { entries } = await archiveOf({ subject: plan, resultFile: join(cwd, "results", "verdict.json") });

  expect(String(entries.find(({ path }) => path.endsWith("database.yaml"))?.content)).toBe(files["database.yaml"]);
});

test("init writes roles that a run accepts, and keeps them the next time", async () => {
  const { cwd, minos } = project("");

  const first = await minos("init", "--kubernetes", "deploy", "--language", "python");
  const dryRun = await minos("run", "--dry-run");
  const second = await minos("init", "--kubernetes", "deploy");

  expect(first.out).toContain("minos hunt --no-keep-going --context NAME");
  expect(readFileSync(join(cwd, "minos.yaml"), "utf8")).toContain("kubernetes: deploy,kubernetes.minos.yaml");
  expect(readFileSync(join(cwd, "kubernetes.minos.yaml"), "utf8")).toContain('nodes: ["etcd"]');
  expect(dryRun.code).toBe(0);
  expect(second.out).toContain("kept     kubernetes.minos.yaml");
});
