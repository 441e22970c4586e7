// Shows the errors for an engine whose socket is missing, refuses or stays silent.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type Docker from "dockerode";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { ClusterError, nodeNames, type System } from "../cluster/index.js";
import { tinySystem } from "../test/tiny-system/description.js";
import { callEngine, EngineError, readEngine, remoteHost } from "./engine.js";
import { cleanDocker, createDockerCluster, probeEngine } from "./index.js";

let directory = "";
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "minos-engine-"));
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(directory, { recursive: true, force: true });
});

const cluster = (system: System = tinySystem()) =>
  createDockerCluster({ system, nodes: nodeNames(3), replication: 3, runId: "no-engine", directory });

async function bootError(system?: System): Promise<ClusterError> {
  const error: unknown = await cluster(system)
    .boot(AbortSignal.timeout(30_000))
    .catch((reason: unknown) => reason);
  if (!(error instanceof ClusterError)) throw new Error(`no ClusterError but ${String(error)}`);
  return error;
}

test("where DOCKER_HOST leads nowhere, the error names it, the reason and what to do", async () => {
  vi.stubEnv("DOCKER_HOST", `unix://${directory}/nowhere.sock`);
  const error = await bootError();
  expect(error.message).toMatch(
    new RegExp(`^no Docker engine answers at unix://${directory}/nowhere.sock: connect ENOENT`),
  );
  expect(error.hint).toContain("docker/prepare.sh");
  expect(error.hint).toContain("--on local");
});

test("an invalid DOCKER_HOST gives the same kind of error", async () => {
  vi.stubEnv("DOCKER_HOST", "tcp://:not a port");
  expect((await bootError()).message).toMatch(/^no Docker engine answers at tcp:\/\/:not a port: /);
});

test("an engine on another machine is refused, whatever is asked of it", async () => {
  vi.stubEnv("DOCKER_HOST", "tcp://build-machine.example:2375");
  expect((await bootError()).message).toBe("the Docker engine at build-machine.example is on another machine");
  await expect(cleanDocker()).rejects.toThrow("is on another machine");
  const remote = ["ssh://user@far.example", "tcp://10.1.2.3:2375", "tcp://[fd00::1]:2375"];
  expect(remote.map(remoteHost)).toEqual(["far.example", "10.1.2.3", "[fd00::1]"]);
  const here = ["", "unix:///var/run/docker.sock", "tcp://127.0.0.1:2375", "tcp://localhost:2375", "tcp://[::1]:1"];
  expect(here.map(remoteHost)).toEqual([null, null, null, null, null]);
});

test("a silent engine gets a minute, and is called busy, not missing", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const engineThatTakes = (ms: number) => {
    const late = () => new Promise((resolve) => setTimeout(resolve, ms, { Version: "20" }));
    return { version: late, info: late } as unknown as Docker;
  };
  const told: string[] = [];
  const slow = readEngine(engineThatTakes(50_000), undefined, (line) => told.push(line));
  const silent = readEngine(engineThatTakes(100_000)).catch((reason: unknown) => reason);
  await vi.advanceTimersByTimeAsync(60_000);
  expect([(await slow).version, told]).toEqual(["20", [expect.stringContaining("is busy")]]);
  expect(await silent).toMatchObject({
    message: expect.stringMatching(/is busy or hangs: no answer within 60000 ms$/),
    hint: expect.not.stringContaining("--on local"),
  });
});

test("a failed boot can be torn down, and cleaning and probing say the same", async () => {
  vi.stubEnv("DOCKER_HOST", `unix://${directory}/nowhere.sock`);
  const failing = cluster();
  await expect(failing.boot(AbortSignal.timeout(30_000))).rejects.toThrow("no Docker engine answers");
  expect((await failing.teardown()).leftBehind).toEqual([]);
  await expect(cleanDocker()).rejects.toThrow("no Docker engine answers");
  expect(await probeEngine()).toEqual({ works: false, reason: expect.stringContaining("no Docker engine answers") });
});

test("invalid options are refused before any call to the engine", async () => {
  vi.stubEnv("DOCKER_HOST", `unix://${directory}/nowhere.sock`);
  const error = await bootError({ ...tinySystem(), refuses: () => "too shy" });
  expect(error.message).toBe("too shy");
});

test("a call has a time limit, and an error quotes the engine", async () => {
  const late = callEngine("wait", () => new Promise(() => undefined), { timeoutMs: 20 });
  await expect(late).rejects.toThrow(new EngineError("wait", "no answer within 20 ms", null));
  const answer = Object.assign(new Error("(HTTP code 409) conflict - name is taken "), { statusCode: 409 });
  const refused: unknown = await callEngine("create", () => Promise.reject(answer)).catch((reason: unknown) => reason);
  expect(refused).toMatchObject({ message: "Docker could not create: name is taken", status: 409 });
});
