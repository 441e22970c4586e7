// Runs the image of Minos, and the unchanged output of `minos jobs swarm` in it.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, onTestFinished, test } from "vitest";
import { perform } from "../../cli/testing/perform.js";
import { findProgram } from "../../cluster/index.js";
import { describeUnless, describeWithDocker } from "../../docker/testing/require-docker.js";
import { outputOf, startSwarm, whatSwarmLacks, type Engine } from "../../docker/testing/swarm.js";
import { buildMinosImage } from "../../tools/minos-image.js";
import { campaignOf, filesIn, pageIn, pageOfOneMachine } from "./testing/job-page.js";
import { lenientRequirements, temporaryFolder } from "../../test/testing/minos.js";

const image = `minos.local/jobs:${process.pid}`;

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
      `${store}:/results`,
      "--entrypoint",
      "sh",
      image,
      "-c",
      "rm -rf /results/*",
    );
    rmSync(cwd, { recursive: true });
  });
  const jobs = async (engine: string, ...args: readonly string[]): Promise<string> =>
    (await perform(["jobs", engine, "night.yaml", "--image", image, ...args], cwd)).out;
  return { cwd, store, jobs };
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
    writeFileSync(file, JSON.stringify({ ...plan, faults, seed: 1, requirements: lenientRequirements }), {
      mode: 0o644,
    });
    const args = ["-v", `${file}:/plan.json`, image, "campaign", "--plan", "/plan.json", "--results", "/tmp/store"];
    const { status, stdout, stderr } = spawnSync("docker", ["run", ...confined, ...args], { encoding: "utf8" });
    expect(status, stdout + stderr).toBe(0);
    expect(/faults: [^]*?not tested {3}/.exec(stdout)?.[0]).toMatch(/kill[^]*clock|clock[^]*kill/);
  });

  describeUnless(whatSwarmLacks(), "on a swarm of two engines", () => {
    test("24 runs give the page of one machine, although an engine dies halfway", { timeout: 900_000 }, async () => {
      const { cwd, store, jobs } = project(campaignOf("1..9", "1..6"));
      const { manager, worker } = await startSwarm(cwd, image);
      writeFileSync(join(cwd, "night.sh"), await jobs("swarm", "--workers", "2", "--shards", "4", "--volume", store));
      const script = spawn("sh", ["night.sh"], { cwd, env: { ...process.env, DOCKER_HOST: manager.host } });
      let said = "";
      for (const stream of [script.stdout, script.stderr])
        stream.on("data", (text) => {
          said += String(text);
        });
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
const lack = "there is no kubernetes-validate on PATH; run docker/prepare.sh --systems";

// kubernetes.docker.nightly.test.ts runs one release. The schemas stand in for the oldest and the newest.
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
