// Runs the built command on compose files. By day there is one run; the night adds each fault, and
// what a run must leave alone.
import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { nodeNames } from "../../cluster/index.js";
import { until } from "../../cluster/testing/until.js";
import { freePorts } from "../../cluster/toxiproxy/testing/leased.js";
import { leftoversOf } from "../testing/leftovers.js";
import { useOwnRegistry } from "../../cluster/local/testing/own-registry.js";
import { isNightly } from "../../test/testing/cases.js";
import { documentOf, minos, lenientPlan, startMinos, temporaryFolder, type Ended } from "../../test/testing/minos.js";
import { tinySystem } from "../../test/tiny-system/description.js";
import { describeWithCompose, nodeImage, writeProject } from "./testing/tiny-project.js";
import { unwrapped } from "../../test/testing/unwrapped.js";

const client = resolve("docker/compose/testing/client.mjs");
const onHost = ["--client", `node ${client}`];
const named = /run (\S+) in (\S+)/;
const quick = { election_timeout: "200ms", recovery_bound: "60s" };

async function project(more: Parameters<typeof writeProject>[3] = {}, count = 2) {
  const cwd = temporaryFolder();
  const file = await writeProject(cwd, tinySystem(), nodeNames(count), { "x-minos": quick, ...more });
  const args = (faults: readonly object[], timeLimit: string) => [
    ...`run --compose compose.json --concurrency 1n --keys 1 --rate 40 --time-limit ${timeLimit}`.split(" "),
    ...lenientPlan(faults.length === 0 ? { nemesis: "none" } : { faults, operation_timeout_ms: 1_000 }),
  ];
  return { cwd, file, args };
}

/** The stages of each fault in the run's history, and what the nodes did. */
function eventsOf({ err }: Ended): readonly Readonly<Record<string, unknown>>[] {
  const lines = readFileSync(join(named.exec(err)?.[2] ?? "", "history.jsonl"), "utf8")
    .trimEnd()
    .split("\n");
  return lines.map((line) => JSON.parse(line) as Record<string, unknown>);
}

const untilLoaded = (directory: string) =>
  until("an answer", () => readFileSync(join(directory, "history.jsonl"), "utf8").includes('"type":"ok"'), {
    withinMs: 120_000,
  });

const paced = (fault: object) => ({ at_ms: 0, for_ms: 1_000, paced: true, glitch: true, ...fault });
const target = (...nodes: readonly string[]) => ({ by: "name", nodes });

await describeWithCompose("minos run --compose", () => {
  test("a client in a service's image finds a lost write, and a job finds a node by its container_name", async () => {
    const image = await nodeImage();
    const volumes = [{ type: "bind", source: client, target: "/client.mjs", read_only: true }];
    const job = {
      image,
      command: ["node", "-e", "require('dns').promises.lookup('first').then(() => console.log('found'))"],
    };
    const { cwd, args } = await project({
      services: {
        n1: { container_name: "first" },
        job: { ...job, depends_on: { n1: { condition: "service_started" } } },
        tests: { image, volumes, profiles: ["tests"] },
      },
      "x-minos": { ...quick, client: "tests", exclude: ["job"] },
    });
    const ended = await minos([...args([], "4s"), "--client", "node /client.mjs", "--set", "FORGETS=yes"], { cwd });
    expect(ended.code, ended.err).toBe(1);
    const [, runId = "", directory = ""] = named.exec(ended.err) ?? [];
    expect(readFileSync(join(directory, "services/job/log.txt"), "utf8")).toBe("found\n");
    expect(await leftoversOf(runId)).toEqual([]);
  });

  if (!isNightly) return;

  test("a hunt sets the thresholds of the file, and injects faults at the crash points of each tier", async () => {
    const image = await nodeImage();
    const script =
      "if (process.env.EVERY === '77') console.log('threshold reached'); setInterval(() => fs.appendFileSync('/notes', '.'), 20)";
    const names = { image, init: true, command: ["node", "-e", script], environment: { EVERY: "${EVERY:-1}" } };
    const own = { ...quick, nodes: ["n1", "names"], serve: ["n1"], thresholds: { EVERY: [77] } };
    const { cwd } = await project({ services: { names }, "x-minos": own }, 1);
    const hunt = "hunt --compose compose.json --runs 1 --nemesis crash-points,admin-actions --time-limit 20s";
    const ended = await minos([...hunt.split(" "), ...onHost], { cwd });
    expect([0, 2], ended.out + ended.err).toContain(ended.code);
    const memory = execFileSync("sh", ["-c", "cat results/memory/*"], { cwd, encoding: "utf8" });
    expect(memory).toMatch(/"tier names: write notes"/);
    expect(memory).toMatch(/"fault: write notes"/);
    const log = readFileSync(join(cwd, "results/hunts/latest/latest/nodes/names/log.txt"), "utf8");
    expect(log).toContain("threshold reached");
  });

  test("a threshold that the file does not use is refused, but not one that Compose converts", async () => {
    const services = { more: { image: await nodeImage(), mem_limit: "${MB:-64}m" } };
    const { cwd, args } = await project({ services, "x-minos": { thresholds: { MB: [32], EVERY: [1] } } });
    const ended = await minos([...args([], "1s"), ...onHost], { cwd });
    expect([ended.code, ended.err]).toEqual([254, expect.stringContaining("the file has no variable EVERY")]);
  });

  test("each kind of fault is confirmed on and off, and a correct system stays valid", async () => {
    const image = await nodeImage();
    const volumes = [{ type: "bind", source: client, target: "/client.mjs", read_only: true }];
    // Without syncs, a power cut may leave the node an empty file, at which it rightly crashes.
    const n2 = { environment: { TINY_SYNC: "yes" } };
    const { cwd, args } = await project(
      { services: { n2, tests: { image, volumes } }, "x-minos": { ...quick, client: "tests" } },
      3,
    );
    const targeted = [
      ...["kill", "terminate", "pause", "power-cut", "memory-limit"].map((kind) => ({ kind })),
      { kind: "cpu-quota", cores: 0.01 },
      { kind: "latency", latency_ms: 150, jitter_ms: 10 },
      { kind: "packet-loss", percent: 30 },
      { kind: "client-partition", direction: "answers" },
    ].map((fault) => ({ ...fault, target: target("n2") }));
    const cuts = ["reset", "drop", "stall"].map((mode) => ({
      kind: "partition",
      shape: "custom",
      mode,
      links: ["n1>n2", "n3>n2"],
    }));
    const faults = [...targeted, ...cuts].map(paced);
    const ended = await minos([...args(faults, "5s"), "--client", "node /client.mjs"], { cwd });
    expect(ended.code, ended.out + ended.err).toBe(0);
    for (const stage of ["confirmed-on", "confirmed-off"])
      expect(eventsOf(ended).filter((event) => event["stage"] === stage)).toHaveLength(faults.length);
  });

  test.each([
    { mayExit: [], code: 1, expected: /list it in x-minos\.may_exit/ },
    { mayExit: ["n2"], code: 0, expected: /valid/ },
  ])("a restart policy hides no crash, unless may_exit is $mayExit", async ({ mayExit, code, expected }) => {
    const { cwd, args } = await project({
      services: { n2: { restart: "always" } },
      "x-minos": { ...quick, may_exit: mayExit },
    });
    const started = startMinos([...args([], "3s"), ...onHost], { cwd });
    const [, , directory = ""] = await started.errMatches(named);
    await untilLoaded(directory);
    const addresses = JSON.parse(readFileSync(join(directory, "addresses.json"), "utf8")) as {
      client: { n2: { host: string } };
    };
    await fetch(`http://${addresses.client.n2.host}:7003/crash`).catch(() => undefined);
    const ended = await started.ended;
    expect(ended.code, ended.out + ended.err).toBe(code);
    expect(unwrapped(ended.out) + ended.err).toMatch(expected);
    expect(eventsOf(ended)).toContainEqual(
      expect.objectContaining({ node: "n2", what: "exited", expected: code === 0 }),
    );
  });

  test("a node that ends once while it boots is started again by its restart policy", async () => {
    const entrypoint = [
      "sh",
      "-c",
      'if [ -e /data/tried ]; then exec "$$@"; fi; : > /data/tried; node -e "setTimeout(() => {}, 1500)"; exit 3',
      "sh",
    ];
    for (const [restart, code] of [
      ["on-failure", 0],
      ["no", 2],
    ] as const) {
      const { cwd, args } = await project({ services: { n2: { entrypoint, restart } } });
      const ended = await minos([...args([], "1s"), ...onHost], { cwd });
      expect(ended.code, ended.out + ended.err).toBe(code);
      if (code !== 0) expect(ended.err).toContain("n2 ended while it booted (code 3)");
    }
  });

  test("a mistake during the boot makes a suspect, although the restart policy hides it", async () => {
    const firstStart = 'if [ -e /data/tried ]; then exec "$$@"; fi; : > /data/tried; exec node -e "null.port"';
    const entrypoint = ["sh", "-c", firstStart, "sh"];
    const { cwd, args } = await project({ services: { n2: { entrypoint, restart: "on-failure" } } });

    const ended = await minos([...args([], "1s"), ...onHost, "--json"], { cwd });

    expect(documentOf(ended)["unknown"], ended.err).toMatchObject([
      { cause: "unexplained-end", message: expect.stringMatching(/^n2 .*TypeError/) },
    ]);
  });

  test("a job that never ends fails the boot, with its name", async () => {
    const { cwd, args } = await project({
      services: {
        job: { image: await nodeImage(), command: ["node", "-e", "setInterval(() => {}, 1000)"] },
        n1: { depends_on: { job: { condition: "service_completed_successfully" } } },
      },
      "x-minos": { ...quick, boot_timeout: "5s" },
    });
    const ended = await minos([...args([], "1s"), ...onHost], { cwd });
    expect(ended.code, ended.out + ended.err).toBe(2);
    expect(ended.err).toContain("job did not end within 5 s");
    expect(await leftoversOf(named.exec(ended.err)?.[1] ?? "")).toEqual([]);
  });

  test("the user's volume and running project are untouched after a run, an interrupt, and a kill with minos clean", async () => {
    const nextPort = await freePorts(1);
    useOwnRegistry();
    const name = `precious-${randomUUID().slice(0, 8)}`;
    const { cwd, file, args } = await project({
      name,
      services: {
        // Its copy must go with all the rest.
        side: {
          image: await nodeImage(),
          command: ["node", "-e", ""],
          volumes: [{ type: "bind", source: client, target: "/c" }],
        },
        n1: {
          container_name: `${name}-first`,
          ports: [{ host_ip: "127.0.0.1", published: String(nextPort()), target: 7001 }],
          restart: "always",
        },
      },
      volumes: { "n1-data": { name }, "n2-data": {} },
      networks: { default: { name } },
      "x-minos": { ...quick, exclude: ["side"] },
    });
    const docker = (...args: string[]): string => execFileSync("docker", args, { encoding: "utf8", stdio: "pipe" });
    onTestFinished(() => void docker("compose", "--file", file, "down", "--volumes", "--timeout", "0"));
    docker("compose", "--file", file, "up", "--detach");
    docker("exec", `${name}-first`, "sh", "-c", "echo keep > /data/mine");
    const listFiles =
      "const fs = require('fs'); console.log(fs.readdirSync('/data').map((n) => n + fs.readFileSync(`/data/${n}`)))";
    const state = () => ({
      containers: docker(
        "inspect",
        "--format",
        "{{.Id}} {{.State.Status}} {{.State.StartedAt}} {{.HostConfig.RestartPolicy}}",
        `${name}-first`,
        `${name}-n2-1`,
      ),
      network: docker("network", "inspect", name),
      files: docker("exec", `${name}-first`, "node", "-e", listFiles),
    });
    const before = state();
    expect(before.files).toContain("minekeep");
    const faults = [paced({ kind: "kill", target: target("n1") })];
    for (const signal of [null, "SIGINT", "SIGKILL"] as const) {
      const started = startMinos([...args(faults, signal === null ? "3s" : "60s"), ...onHost], { cwd });
      const [, runId = "", directory = ""] = await started.errMatches(named);
      await untilLoaded(directory);
      if (signal !== null) started.child.kill(signal);
      const ended = await started.ended;
      expect(ended.code, ended.out + ended.err).toBe(signal === null ? 0 : signal === "SIGINT" ? 2 : null);
      if (signal === "SIGKILL") {
        expect(await leftoversOf(runId)).not.toEqual([]);
        expect((await minos(["clean", "--keep-images"], { cwd })).code).toBe(0);
      }
      expect(await leftoversOf(runId)).toEqual([]);
      expect(state()).toEqual(before);
    }
  });
});
