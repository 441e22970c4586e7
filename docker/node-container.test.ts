// Shows how exits are classified, with a fake engine whose events can be delayed.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import type Docker from "dockerode";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { LogFollower, nodeName, type ClusterEvent } from "../cluster/index.js";
import { inVirtualTime } from "../test/testing/clock.js";
import { newIdentity } from "./labels.js";
import { NodeContainer } from "./node-container.js";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "minos-node-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

/** One container; `exitCode` is what the next kill or a crash leaves. */
class Engine {
  readonly calls: string[] = [];
  #running = false;
  #starts = 0;
  outOfMemory = false;
  stops = false;
  exitCode = 137;
  readonly pauseRefusals: string[] = [];

  end(): void {
    this.#running = false;
  }

  readonly docker = {
    createContainer: () => Promise.resolve(this.container),
    modem: { demuxStream: () => undefined },
  } as unknown as Docker;

  readonly container = {
    id: "c0ffee",
    putArchive: () => Promise.resolve(),
    attach: () => {
      const output = new PassThrough();
      setImmediate(() => output.destroy());
      return Promise.resolve(output);
    },
    start: () => {
      this.calls.push("start");
      this.#running = true;
      this.#starts++;
      return Promise.resolve();
    },
    pause: () => {
      this.calls.push("pause");
      const refusal = this.pauseRefusals.shift();
      return refusal === undefined ? Promise.resolve() : Promise.reject(new Error(refusal));
    },
    kill: ({ signal }: { signal: string }) => {
      if (!this.#running) return Promise.reject(Object.assign(new Error("is not running"), { statusCode: 409 }));
      this.calls.push(signal);
      this.#running = false;
      return Promise.resolve();
    },
    inspect: () =>
      Promise.resolve({
        Id: "c0ffee",
        State: {
          Status: this.#running ? "running" : this.#starts === 0 ? "created" : "exited",
          Running: this.#running,
          Paused: false,
          Pid: 0,
          ExitCode: this.#running ? 0 : this.exitCode,
          StartedAt: `start ${this.#starts}`,
          OOMKilled: this.outOfMemory,
        },
      }),
  } as unknown as Docker.Container;
}

async function makeNode(engine: Engine): Promise<{ node: NodeContainer; events: ClusterEvent[] }> {
  const events: ClusterEvent[] = [];
  const node = new NodeContainer({
    docker: engine.docker,
    identity: newIdentity("run"),
    node: nodeName("n1"),
    blueprint: async () => ({
      launch: { program: { kind: "node", directory, entry: "x.js" }, args: [], environment: {}, files: [] },
      container: {},
    }),
    follower: new LogFollower(
      join(directory, "log.txt"),
      [],
      () => undefined,
      () => undefined,
    ),
    limits: { memoryMb: 64, cpus: 1 },
    volume: null,
    emit: (event) => events.push(event),
    isEngineStopping: () => Promise.resolve(engine.stops),
  });
  await node.create();
  await node.start();
  return { node, events };
}

const about = { containerId: "c0ffee", node: "n1", role: "node", exitCode: null, signal: null };
const died = (exitCode: number) => ({ ...about, action: "die", exitCode });
const exits = (events: readonly ClusterEvent[]) => events.filter((event) => event.type === "exited");

test("a start waits for the previous exit event, so that it is not mistaken for a crash", async () => {
  const engine = new Engine();
  const { node, events } = await makeNode(engine);
  await node.end("SIGKILL");
  const starting = node.start();
  await vi.advanceTimersByTimeAsync(50);
  expect(engine.calls).toEqual(["start", "SIGKILL"]);
  await node.handleEvent(died(137));
  await starting;
  expect(engine.calls).toEqual(["start", "SIGKILL", "start"]);
  expect(exits(events)).toMatchObject([{ signal: "SIGKILL", code: null, expected: true }]);
});

test("a lost event holds a start up for two seconds, not for ever", async () => {
  const engine = new Engine();
  const { node } = await makeNode(engine);
  await node.end("SIGKILL");
  const began = performance.now();
  await inVirtualTime(node.start());
  expect(performance.now() - began).toBe(2_000);
  expect(engine.calls).toEqual(["start", "SIGKILL", "start"]);
});

test("an end is expected only when it was asked for and looks like it", async () => {
  for (const [asked, code, expected] of [
    ["kill", 137, true],
    // It crashed before the kill arrived.
    ["kill", 3, false],
    ["terminate", 0, true],
    ["terminate", 143, true],
    ["nothing", 0, false],
    ["nothing", 137, false],
  ] as const) {
    const engine = new Engine();
    const { node, events } = await makeNode(engine);
    if (asked === "kill") await node.end("SIGKILL");
    if (asked === "terminate") await node.end("SIGTERM");
    engine.end();
    await node.handleEvent(died(code));
    expect([asked, code, exits(events)[0]?.expected]).toEqual([asked, code, expected]);
    node.close();
  }
});

test("an exit is expected when the stopping engine caused it, and is a crash otherwise", async () => {
  for (const [stops, signals, expected] of [
    [true, [15], true],
    [true, [], false],
    [false, [15], false],
    // SIGHUP does not end a program that handles it.
    [true, [1], false],
  ] as const) {
    const engine = new Engine();
    engine.stops = stops;
    const { node, events } = await makeNode(engine);
    for (const signal of signals) await node.handleEvent({ ...about, action: "kill", signal });
    engine.end();
    await node.handleEvent(died(0));
    expect([stops, signals, exits(events)[0]?.expected]).toEqual([stops, signals, expected]);
    node.close();
  }
});

test("a kill of a dead node does not make its exit expected", async () => {
  const engine = new Engine();
  const { node, events } = await makeNode(engine);
  engine.end();
  await expect(node.end("SIGKILL")).rejects.toThrow("Docker could not send SIGKILL to n1: is not running");
  await node.handleEvent(died(137));
  expect(exits(events)).toMatchObject([{ expected: false }]);
});

test("an out-of-memory kill is noted at the end of the log", async () => {
  const engine = new Engine();
  engine.outOfMemory = true;
  const { node, events } = await makeNode(engine);
  engine.end();
  await node.handleEvent(died(137));
  expect(exits(events)).toMatchObject([
    { expected: false, logTail: ["minos: the kernel ended a process of n1: out of memory (limit 64 MB)"] },
  ]);
});

test("events of another container, and those after the cluster's own end, are not reported", async () => {
  const engine = new Engine();
  const { node, events } = await makeNode(engine);
  await node.handleEvent({ ...died(1), containerId: "another" });
  node.expectEnd();
  await node.handleEvent(died(137));
  expect(exits(events)).toEqual([]);
});

test("a failed freeze is retried, and other errors of a pause are reported", async () => {
  const engine = new Engine();
  const { node } = await makeNode(engine);
  engine.pauseRefusals.push(...Array(3).fill("OCI runtime pause failed: unable to freeze: unknown"));
  await inVirtualTime(node.pause());
  expect(engine.calls).toEqual(["start", "pause", "pause", "pause", "pause"]);
  engine.pauseRefusals.push("is not running");
  await expect(node.pause()).rejects.toThrow("Docker could not pause n1: is not running");
  engine.pauseRefusals.push(...Array(9).fill("unable to freeze"));
  await expect(inVirtualTime(node.pause())).rejects.toThrow("unable to freeze");
  expect(engine.pauseRefusals).toHaveLength(4);
});
