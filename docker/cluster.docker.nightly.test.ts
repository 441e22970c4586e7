// Slower tests of the Docker cluster: isolation between runs, exits, pauses, wipes and images.
import { randomUUID } from "node:crypto";
import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import Docker from "dockerode";
import { expect, onTestFinished, test, vi } from "vitest";
import { ClusterError, nodeName, partOf, type System } from "../cluster/index.js";
import { until } from "../cluster/testing/until.js";
import { tinySystem } from "../test/tiny-system/description.js";
import { nodeImage } from "./compose/testing/tiny-project.js";
import { connectEngine } from "./engine.js";
import { bootTiny, containerOf, prepareTiny } from "./testing/boot.js";
import { leftoversOf } from "./testing/leftovers.js";
import { describeWithDocker } from "./testing/require-docker.js";
import { evaluate, dial } from "./testing/evaluate.js";

const n1 = nodeName("n1");
const n2 = nodeName("n2");

/** The tiny system with another file as its program, which may import "./server.js". */
function tinyWith(name: string, source: string): System {
  const directory = mkdtempSync(join(tmpdir(), "minos-program-"));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  for (const file of ["server.js", "parts.js"])
    cpSync(fileURLToPath(new URL(`../test/tiny-system/${file}`, import.meta.url)), join(directory, file));
  writeFileSync(join(directory, "package.json"), '{"type":"module"}');
  writeFileSync(join(directory, name), source);
  const tiny = tinySystem();
  return {
    ...tiny,
    launch: (context) => ({ ...tiny.launch(context), program: { kind: "node", directory, entry: name } }),
  };
}

await describeWithDocker("the Docker cluster", () => {
  test("two clusters are isolated, and tearing one down does not affect the other", async () => {
    const [a, b] = await Promise.all([bootTiny(), bootTiny()]);
    const target =
      Object.values((await containerOf(b.runId, "n2")).inspection.NetworkSettings.Networks)[0]?.IPAddress ?? "";
    const targets = [{ host: target, port: tinySystem().ports.peer }];
    expect(await dial(b.runId, "toxiproxy", targets)).toEqual(["connected"]);
    for (const what of ["n1", "toxiproxy"]) expect(await dial(a.runId, what, targets)).not.toContain("connected");
    expect((await a.cluster.teardown()).leftBehind).toEqual([]);
    expect(await leftoversOf(a.runId)).toEqual([]);
    expect((await b.cluster.status(n1, AbortSignal.timeout(30_000))).ready).toBe(true);
    expect(b.events.filter(({ type }) => type !== "started")).toEqual([]);
  });

  test("an out-of-memory kill is reported as such, and is as unexpected as a kill through the engine", async () => {
    const source = `import "./server.js"; process.on("SIGUSR2", () => { const held = []; for (;;) held.push(Buffer.alloc(1e7, 1)); });`;
    const system = tinyWith("hungry.js", source);
    const { runId, events } = await bootTiny({ system, nodeLimits: { memoryMb: 128 } });
    const { container } = await containerOf(runId, "n2");
    await container.kill({ signal: "SIGUSR2" });
    const exit = await until("the exit is reported", () => events.find((event) => event.type === "exited"));
    expect(exit).toMatchObject({ node: "n2", signal: "SIGKILL", expected: false });
    expect(exit).toMatchObject({
      logTail: expect.arrayContaining(["minos: the kernel ended a process of n2: out of memory (limit 128 MB)"]),
    });

    await (await containerOf(runId, "n1")).container.kill();
    const kill = await until("the kill is reported", () => events.filter((event) => event.type === "exited")[1]);
    expect(kill).toMatchObject({ node: "n1", signal: "SIGKILL", expected: false });
  });

  test("a requested exit stays expected when a start follows immediately", async () => {
    const { cluster, events } = await bootTiny();
    const rounds = 20;
    for (let round = 0; round < rounds; round++) {
      await cluster.processes.kill(n2);
      await cluster.processes.start(n2);
    }
    const exits = await until("all ends are reported", () => {
      const found = events.filter((event) => event.type === "exited");
      return found.length >= rounds && found;
    });
    expect(exits.map(({ node, expected }) => `${node} ${expected}`)).toEqual(Array(rounds).fill("n2 true"));
    expect(events.filter(({ type }) => type === "started")).toHaveLength(2 + rounds);
  });

  test("a node is suspended before the engine pauses it, and resumes when the engine unpauses it", async () => {
    const { cluster, runId } = await bootTiny();
    const isStill = async (patienceMs = 300): Promise<boolean> => {
      const { cpuTimeMs: before } = await cluster.processes.observe(n1);
      const answered = await cluster.status(n1, AbortSignal.timeout(patienceMs)).then(
        () => true,
        () => false,
      );
      return !answered && (await cluster.processes.observe(n1)).cpuTimeMs === before;
    };
    expect(await isStill(30_000)).toBe(false);
    expect(await cluster.processes.suspendNow?.(n1)).toBe(true);
    expect(await isStill()).toBe(true);
    expect((await cluster.processes.observe(n1)).state).toBe("running");
    await cluster.processes.pause(n1);
    expect(await cluster.processes.suspendNow?.(n1)).toBe(true);
    expect((await cluster.processes.observe(n1)).state).toBe("paused");
    expect(await isStill()).toBe(true);
    // Unpause without Minos, like a user who inspects the node.
    await (await containerOf(runId, "n1")).container.unpause();
    await until("n1 serves again", async () => (await cluster.status(n1, AbortSignal.timeout(1_000))).ready);
    await cluster.processes.kill(n1);
    expect(await cluster.processes.suspendNow?.(n1)).toBe(false);
  });

  test("a link is probed from inside the node, also after a restart; the fallback to Toxiproxy is reported", async () => {
    const { cluster, events, runId } = await bootTiny();
    const there = { from: n1, to: n2 };
    const probers = async () => {
      const { container } = await containerOf(runId, "n1");
      const { Processes } = await container.top();
      return Processes.filter((row: readonly string[]) => row.join(" ").includes("node:net")).length;
    };
    expect(await probers()).toBe(0);
    expect(await partOf(cluster, "links").attempt(there)).toBe("accepted");
    expect(await partOf(cluster, "links").attempt(there)).toBe("accepted");
    expect(await probers()).toBe(1);
    await cluster.processes.kill(n1);
    await cluster.processes.start(n1);
    expect(await partOf(cluster, "links").attempt(there)).toBe("accepted");
    expect(await probers()).toBe(1);
    expect(events.filter(({ type }) => type === "notice")).toEqual([]);
    await partOf(cluster, "links").cut([there], "reset");
    expect(await partOf(cluster, "links").attempt(there)).toBe("refused");
    for (const stop of [() => cluster.processes.pause(n1), () => cluster.processes.kill(n1)]) {
      await stop();
      expect(await partOf(cluster, "links").attempt(there)).toBe("refused");
    }
    const note = { type: "notice", detail: expect.stringContaining("made in Toxiproxy's network namespace") };
    expect(events.filter(({ type }) => type === "notice")).toEqual([note, note]);
  });

  test("a wiped node begins on an empty disk; a running one is not wiped", async () => {
    const { cluster, runId } = await bootTiny();
    const incarnation = async () => (await cluster.status(n2, AbortSignal.timeout(30_000))).incarnation;
    await cluster.processes.kill(n2);
    await cluster.processes.start(n2);
    const second = await until("n2 serves", incarnation);
    expect(second).toBe(2);
    await expect(partOf(cluster, "disks").wipe(n2)).rejects.toThrow("must be stopped");
    await cluster.processes.kill(n2);
    await partOf(cluster, "disks").wipe(n2);
    await cluster.processes.start(n2);
    expect(await until("n2 serves", incarnation)).toBe(1);
    // The same holds when the heal starts the node.
    await cluster.processes.kill(n2);
    await partOf(cluster, "disks").wipe(n2);
    await cluster.healEverything();
    expect(await until("n2 serves", incarnation)).toBe(1);
    const file = await evaluate(runId, "n2", 'console.log(require("fs").readFileSync("/data/tiny.conf", "utf8"))');
    expect(file).toBe("nothing to set");
  });

  test("images that a cleanup removes during boot are rebuilt", async () => {
    const docker = connectEngine();
    // A unique program, so that the test does not remove another run's image.
    const system = tinyWith("own.js", `import "./server.js"; // ${randomUUID()}`);
    const first = await bootTiny({ system });
    const own = first.report.details["node_image"] ?? "";
    await first.cluster.teardown();
    // Simulate a cleanup between the image's lookup and its use.
    const create = docker.createContainer.bind(docker);
    let taken = 0;
    let removed: Promise<unknown> | undefined;
    const spy = vi
      .spyOn(Docker.prototype, "createContainer")
      .mockImplementation(async (options: Docker.ContainerCreateOptions) => {
        if (options.Image !== own) return create(options);
        taken += 1;
        // All nodes wait for the removal, because the engine keeps an image that a container uses.
        removed ??= docker.getImage(own).remove();
        await removed;
        return create(options);
      });
    onTestFinished(() => spy.mockRestore());
    const second = await bootTiny({ system });
    expect(taken).toBeGreaterThan(2);
    expect(second.report.details["node_image"]).toBe(own);
  });

  test("a local base image is used; a missing one is an error that names it", async () => {
    const base = await nodeImage();
    const named = await bootTiny({ baseImage: base, builtinProxy: true });
    expect(named.report.details["base_image"]).toBe(base);
    const layers = async (reference: string) =>
      (await connectEngine().getImage(reference).inspect()).RootFS.Layers ?? [];
    const below = await layers(base);
    const whole = await layers(named.report.details["node_image"] ?? "");
    expect(whole.slice(0, below.length)).toEqual(below);
    expect(whole).toHaveLength(below.length + 1);
    // The built-in proxy uses the base image too, because the host's Node.js may not run in a
    // container.
    expect(named.report.details["proxy"]).toBe(`the built-in proxy, image made of ${base}`);
    const nowhere = prepareTiny({ baseImage: "minos.local/nowhere:1" });
    const error: unknown = await nowhere.cluster.boot(AbortSignal.timeout(60_000)).catch((reason: unknown) => reason);
    if (!(error instanceof ClusterError)) throw new Error(`no ClusterError but ${String(error)}`);
    expect(error.message).toContain("the image minos.local/nowhere:1 is not on this machine and cannot be pulled");
  });
});
