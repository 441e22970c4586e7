// Runs the image of Minos, and the unchanged output of `minos jobs` in it.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { perform } from "../cli/testing/perform.js";
import { findProgram } from "../cluster/index.js";
import { describeUnless, describeWithDocker } from "../docker/testing/require-docker.js";
import { outputOf, startSwarm, whatSwarmLacks, type Engine } from "../docker/testing/swarm.js";
import { buildMinosImage } from "../tools/minos-image.js";
import { expandedByKubernetes, manifestOf } from "./testing/manifest.js";
import { minos, lenientFloors, temporaryFolder } from "./testing/minos.js";

const image = `minos.local/jobs:${process.pid}`;

/** Simulated runs give equal results on every machine. Some find the mutant. */
const campaignOf = (healthy: string, mutated: string): string => `name: night
plan: { on: simulation, nodes: 3, time_limit_ms: 6s, rate_per_s: 50, keys: 2 }
matrix:
  - { nemeses: [gentle, partitions], seeds: ${healthy} }
  - { nemeses: partitions, mutants: M14, seeds: ${mutated} }
`;

/** A folder with night.yaml, and a results folder that containers can write to. */
function project(campaign: string) {
  const cwd = mkdtempSync(join(tmpdir(), "minos-jobs-"));
  const store = join(cwd, "shared");
  mkdirSync(store);
  chmodSync(store, 0o777);
  writeFileSync(join(cwd, "night.yaml"), campaign);
  onTestFinished(async () => {
    // The files belong to the user of the image.
    await outputOf(
      "docker",
      "run",
      "--rm",
      "-v",
      `${store}:/store`,
      "--entrypoint",
      "sh",
      image,
      "-c",
      "rm -rf /store/*",
    );
    rmSync(cwd, { recursive: true });
  });
  const jobs = async (engine: string, ...args: readonly string[]): Promise<string> =>
    (await perform(["jobs", engine, "night.yaml", "--image", image, ...args], cwd)).out;
  return { cwd, store, jobs };
}

const filesIn = (store: string, name: RegExp): readonly string[] =>
  readdirSync(store, { recursive: true, encoding: "utf8" })
    .filter((path) => name.test(path) && !path.includes("latest"))
    .map((path) => join(store, path));

/** The summary of the only campaign in the results folder, without what tells of times. */
function pageIn(store: string): string {
  const [page = "", ...others] = filesIn(store, /^campaigns\/night\/[^/]+\/summary\.html$/);
  expect(others).toEqual([]);
  return readFileSync(page, "utf8")
    .replaceAll(/<h2>(Machines and times|Slowest)[^]*?(?=<h2>|<\/body>|$)/g, "")
    .replaceAll(/\d{8}T\d{6}\.\d{3}Z(-\d+)?/g, "TIME");
}

async function pageOfOneMachine(cwd: string): Promise<string> {
  expect((await minos(["campaign", "night.yaml", "--results", "alone"], { cwd })).code).toBe(1);
  const page = pageIn(join(cwd, "alone"));
  expect(page).toMatch(/gentle[^]*stale read/);
  return page;
}

/** Stops the engine's worker if its shard is open, so that it cannot finish before the engine dies. */
async function holdsOpenShard(engine: Engine, store: string): Promise<boolean> {
  const [container = ""] = (await engine.docker("ps", "--quiet")).split("\n");
  // Not `docker pause`: with control groups v1, not even SIGKILL ends a frozen process.
  const signal = (name: string) => engine.docker("exec", container, "sh", "-c", `kill -${name} -1`);
  await signal("STOP");
  const shard = /--shard (\d+)/.exec(await engine.docker("top", container))?.[1];
  if (shard !== undefined && filesIn(store, new RegExp(`closed/${shard}$`)).length === 0) return true;
  await signal("CONT");
  return false;
}

await describeWithDocker("the image of Minos", () => {
  beforeAll(() => buildMinosImage(process.cwd(), image));
  afterAll(() => outputOf("docker", "rmi", image));

  test("real nodes run under any user on a read-only root, and can be killed and get wrong clocks", () => {
    const confined = "--rm --read-only --tmpfs /tmp --user 4242 --cap-drop ALL --network none".split(" ");
    const target = { by: "leader", group: 0 };
    const faults = [
      { kind: "kill", target, at_ms: 1000, for_ms: 500, glitch: true },
      { kind: "clock-jump", target, offset_ms: 5000, at_ms: 5000, for_ms: 500, glitch: true },
    ];
    const plan = { on: "local", nodes: 3, keys: 1, time_limit_ms: "8s", rate_per_s: 20, operation_timeout_ms: "3s" };
    const file = join(temporaryFolder(), "plan.json");
    writeFileSync(file, JSON.stringify({ ...plan, faults, seed: 1, floors: lenientFloors }), { mode: 0o644 });
    const args = ["-v", `${file}:/plan.json`, image, "campaign", "--plan", "/plan.json", "--results", "/tmp/store"];
    const { status, stdout, stderr } = spawnSync("docker", ["run", ...confined, ...args], { encoding: "utf8" });
    expect(status, stdout + stderr).toBe(0);
    expect(/faults: [^]*?not tested {3}/.exec(stdout)?.[0]).toMatch(/kill[^]*clock|clock[^]*kill/);
  });

  test("the containers of the manifest for Kubernetes, started by hand, give the page of one machine", async () => {
    const { cwd, store, jobs } = project(campaignOf("1", "1..2"));
    const { job, pod, container, campaign = {} } = manifestOf(await jobs("kubernetes", "--shards", "2"));
    // The kubelet shows each file of a ConfigMap as a link.
    const config = join(cwd, "config");
    mkdirSync(join(config, "..data"), { recursive: true });
    for (const [name, text] of Object.entries(campaign)) {
      writeFileSync(join(config, "..data", name), text);
      symlinkSync(join("..data", name), join(config, name));
    }
    const start = (index: number): Promise<unknown> => {
      const fields: Readonly<Record<string, string>> = {
        "metadata.labels['batch.kubernetes.io/controller-uid']": "0b9f1c52-7a4e-4d0c-9c53-2f6d1e8a7b34",
        "spec.nodeName": `node-${index}`,
      };
      const variables = {
        ...Object.fromEntries(container.env.map((one) => [one.name, fields[one.valueFrom.fieldRef.fieldPath] ?? ""])),
        JOB_COMPLETION_INDEX: String(index),
      };
      const mounts = container.volumeMounts.map(({ name, mountPath, readOnly }) => {
        const isConfig = pod.volumes.find((volume) => volume.name === name)?.configMap !== undefined;
        return `--volume=${isConfig ? config : store}:${mountPath}${readOnly ? ":ro" : ""}`;
      });
      const { runAsUser, runAsGroup } = pod.securityContext;
      const { cpu, memory } = container.resources.limits;
      const [program, ...args] = [...container.command, ...container.args].map((arg) =>
        expandedByKubernetes(arg, variables),
      );
      const options = [
        ...Object.entries(variables).map(([name, value]) => `--env=${name}=${value}`),
        ...mounts,
        ...`--user ${runAsUser}:${runAsGroup} --cpus ${cpu} --memory ${memory.replace("Gi", "g")}`.split(" "),
        ...`--rm --cap-drop ALL --security-opt no-new-privileges --network none --entrypoint ${program}`.split(" "),
      ];
      const child = spawn("docker", ["run", ...options, container.image, ...args], { stdio: "ignore" });
      onTestFinished(() => void child.kill());
      return once(child, "exit").then(([code]: unknown[]) => code);
    };
    expect(await Promise.all(Array.from({ length: job.completions }, (_, index) => start(index)))).toEqual([0, 0, 1]);
    expect(pageIn(store)).toBe(await pageOfOneMachine(cwd));
  });

  describeUnless(whatSwarmLacks(), "on a swarm of two engines", () => {
    test("24 runs give the page of one machine, although an engine dies halfway", { timeout: 900_000 }, async () => {
      const { cwd, store, jobs } = project(campaignOf("1..9", "1..6"));
      const { manager, worker } = await startSwarm(cwd, image);
      writeFileSync(join(cwd, "night.sh"), await jobs("swarm", "--workers", "2", "--shards", "4", "--volume", store));
      const script = spawn("sh", ["night.sh"], { cwd, env: { ...process.env, DOCKER_HOST: manager.host } });
      let said = "";
      for (const stream of [script.stdout, script.stderr]) stream.on("data", (text) => (said += String(text)));
      const ended = once(script, "exit");

      const isHalfway = async (): Promise<boolean> =>
        script.exitCode !== null || (filesIn(store, /verdict\.json$/).length >= 9 && holdsOpenShard(worker, store));
      await expect.poll(isHalfway, { timeout: 400_000, interval: 200 }).toBe(true);
      await worker.kill();

      expect((await ended)[0], said).toBe(1);
      // Each attempt at a shard has its own record.
      expect(filesIn(store, /records\/\d+-.*\.ndjson$/).length).toBeGreaterThan(4);
      const [summary = ""] = filesIn(store, /^campaigns\/night\/[^/]+\/summary\.json$/);
      const { results } = JSON.parse(readFileSync(summary, "utf8")) as { results: readonly { exit_code: number }[] };
      expect(results.filter(({ exit_code: code }) => code <= 1)).toHaveLength(24);
      expect(readFileSync(summary.replace(/json$/, "html"), "utf8")).toMatch(/first[^]*second|second[^]*first/);
      expect(pageIn(store)).toBe(await pageOfOneMachine(cwd));
      expect([await manager.docker("service", "ls", "-q"), await manager.docker("config", "ls", "-q")]).toEqual([
        "",
        "",
      ]);
    });
  });
});

const validator = findProgram("kubernetes-validate");
const lack = "there is no kubernetes-validate on PATH; run docker/prepare.sh --kubernetes";

describeUnless(validator === null ? lack : null, "the published schemas of Kubernetes", () => {
  function validate(manifest: string, version: string) {
    const file = join(temporaryFolder(), "job.yaml");
    writeFileSync(file, manifest);
    const { status, stdout, stderr } = spawnSync(validator ?? "", ["--strict", "-k", version, file], {
      encoding: "utf8",
    });
    return { status, said: stdout + stderr };
  }
  const manifest = async (...args: readonly string[]) => (await perform(["jobs", "kubernetes", ...args])).out;

  test.each(["1.29", "1.37"])("of %s accept the manifests of a campaign and of a hunt", async (version) => {
    const hunt = await manifest(..."hunt --volume own --image a.b/c:1 -- --seed 1 --runs 9".split(" "));
    const { status, said } = validate(`${await manifest("examples/nightly.yaml")}---\n${hunt}`, version);
    // The validator only warns about a kind that it does not know.
    expect([status, said.match(/passed for resource/g)?.length], said).toEqual([0, 4]);
  });

  test("refuse a manifest with a misspelt field", async () => {
    const broken = (await manifest("examples/nightly.yaml")).replace("backoffLimitPerIndex", "backoffLimitPerShard");
    expect(validate(broken, "1.37")).toEqual({ status: 1, said: expect.stringContaining("PerShard") as string });
  });
});
