// Runs files as people write them: with bind mounts, several volumes and jobs. No run may change a byte of the user's.
import { lstatSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { nodeNames } from "../../cluster/index.js";
import { until } from "../../cluster/testing/until.js";
import { lenientPlan, minos, startMinos, temporaryFolder } from "../../test/testing/minos.js";
import { tinySystem } from "../../test/tiny-system/description.js";
import { abandonedRuns, connectEngine, label, removeCluster } from "../index.js";
import { leftoversOf } from "../testing/leftovers.js";
import type { Service } from "./file/model.js";
import { describeWithCompose, nodeImage, writeProject } from "./testing/tiny-project.js";

const named = /run (\S+) in (\S+)/;
const client = resolve("docker/compose/testing/client.mjs");
const bind = (source: string, target: string, isReadOnly = false) => ({
  type: "bind",
  source,
  target,
  read_only: isReadOnly,
});
const volume = (source: string, target: string) => ({ type: "volume", source, target });
const script = async (text: string) => ({
  image: await nodeImage(),
  command: ["node", "-e", `const fs = require("fs"); ${text}`],
});

/** Three nodes, and a folder `mine` with old data, a configuration file, and a link that leads out of the data. */
async function project(mountsOf: (node: string) => Service, others: Record<string, Service> = {}, own: object = {}) {
  const cwd = temporaryFolder();
  for (const name of ["n1", "n3", "certs"]) mkdirSync(join(cwd, "mine", name), { recursive: true });
  writeFileSync(join(cwd, "mine/n1/registers.json"), JSON.stringify({ '"k0"': -1, '"k1"': -1, '"unwritten"': -1 }));
  writeFileSync(join(cwd, "mine/db.conf"), "keep");
  symlinkSync(join(cwd, "mine/db.conf"), join(cwd, "mine/n3/link"));
  const nodes = nodeNames(3).map((node) => {
    const { volumes = [], ...more } = mountsOf(node);
    const app = bind(resolve("test/tiny-system"), "/app", true);
    return [node, { ...more, environment: { TINY_SYNC: "yes" }, volumes: [app, ...volumes] }] as const;
  });
  const keys = nodes.flatMap(([, { volumes }]) =>
    volumes.flatMap((one) => (one.type === "volume" ? [one.source] : [])),
  );
  await writeProject(cwd, tinySystem(), nodeNames(3), {
    services: { ...Object.fromEntries(nodes), ...others },
    volumes: Object.fromEntries(keys.map((key) => [key, {}])),
    "x-minos": { election_timeout: "200ms", recovery_bound: "60s", ...own },
  });
  const args = (faults: readonly object[], timeLimit: string, command = `node ${client}`) => [
    ...`run --compose compose.json --concurrency 1n --keys 2 --rate 40 --time-limit ${timeLimit}`.split(" "),
    "--client",
    command,
    ...lenientPlan({ faults, operation_timeout_ms: 1_000 }),
  ];
  const state = () =>
    readdirSync(join(cwd, "mine"), { recursive: true, encoding: "utf8" }).map((name) => {
      const stats = lstatSync(join(cwd, "mine", name));
      return [name, stats.ctimeMs, stats.isFile() ? readFileSync(join(cwd, "mine", name), "hex") : null];
    });
  return { cwd, args, state };
}

const historyOf = (err: string): string => readFileSync(join(named.exec(err)?.[2] ?? "", "history.jsonl"), "utf8");
const confirmed = (err: string): number => historyOf(err).match(/"stage":"confirmed-on"/g)?.length ?? 0;
const cut = { kind: "power-cut", target: { by: "all" }, at_ms: 1_000, for_ms: 1_500, paced: true, glitch: true };
const damage = (file: string) => ({
  ...cut,
  kind: "damage-file",
  target: { by: "name", nodes: ["n3"] },
  how: "zero",
  file,
  undo: true,
});

await describeWithCompose("files as people write them", () => {
  // Each node changes the configuration file, and has a read-only file mounted inside its data.
  const ownFolder = (node: string): Service => ({
    volumes: [
      bind(`./mine/${node}`, "/data"),
      bind("./mine/db.conf", "/db.conf"),
      bind(client, "/data/meta/key", true),
    ],
    entrypoint: ["sh", "-c", '[ -s /db.conf ] && echo more >> /db.conf && exec "$$@"', "sh"],
  });

  test("the user's folder keeps its bytes through power cuts and damaged files, and its old data is no violation", async () => {
    const tests = { image: await nodeImage(), volumes: [bind(client, "/client.mjs")] };
    const { cwd, args, state } = await project(ownFolder, { tests }, { client: "tests" });
    const before = state();
    const { code, out, err } = await minos(args([cut, damage("*.json")], "5s", "node /client.mjs"), { cwd });
    expect(code, out + err).toBe(0);
    expect(confirmed(err)).toBe(2);
    expect(state()).toEqual(before);
    expect(await leftoversOf(named.exec(err)?.[1] ?? "")).toEqual([]);
  });

  test("it also keeps them if Minos is killed, and the copies go with the rest of that run", async () => {
    const { cwd, args, state } = await project(ownFolder);
    const before = state();
    const started = startMinos(args([cut], "60s"), { cwd });
    const [line = "", runId = ""] = await started.errMatches(named);
    await until("a power cut", () => confirmed(line) === 1, { withinMs: 180_000, everyMs: 100 });
    started.child.kill("SIGKILL");
    await started.ended;
    expect(await abandonedRuns()).toContain(runId);
    const docker = connectEngine();
    const [one] = await docker.listContainers({ filters: { label: [`${label.run}=${runId}`] } });
    await removeCluster(docker, one?.Labels[label.cluster] ?? "none");
    expect(await leftoversOf(runId)).toEqual([]);
    expect(state()).toEqual(before);
  });

  test("a node loses the power of all its volumes, beside the certificates that a job has shared", async () => {
    const writes = 'fs.writeFileSync("/certs/made/ca", "x"); fs.writeFileSync("/meta/id", "x")';
    const mounts = [bind("./mine/certs", "/certs"), volume("n1-meta", "/meta")];
    const setup = { ...(await script(`fs.mkdirSync("/certs/made", { recursive: true }); ${writes}`)), volumes: mounts };
    const { cwd, args, state } = await project(
      (node) => ({
        volumes: [
          volume(`${node}-meta`, "/meta"),
          volume(node, "/data"),
          volume("shared", "/shared"),
          bind("./mine/certs/made", "/certs", true),
        ],
        entrypoint: ["sh", "-c", '[ -s /certs/ca ] && exec "$$@"', "sh"],
        depends_on: { setup: { condition: "service_completed_successfully" } },
      }),
      { setup },
    );
    const before = state();
    const { code, out, err } = await minos(args([cut, damage("data/*.json")], "5s"), { cwd });
    expect(code, out + err).toBe(0);
    expect(confirmed(err)).toBe(2);
    expect(state()).toEqual(before);
  });

  test("jobs that end with 0 during the boot and during the load are no crash, and no target", async () => {
    const jobs = { early: await script(""), late: await script("setTimeout(() => {}, 9000)") };
    const { cwd, args } = await project((node) => ({ volumes: [volume(node, "/data")] }), jobs, {
      serve: nodeNames(3),
    });
    const { code, out, err } = await minos(args([{ ...cut, kind: "kill", at_ms: 10_000 }], "14s"), { cwd });
    expect(code, out + err).toBe(0);
    expect(err.match(/\w+(?= is a job)/g)?.toSorted()).toEqual(["early", "late"]);
    expect(confirmed(err)).toBe(1);
  });
});
