// Shows the errors for an engine whose socket is missing, refuses or stays silent.
import { mkdtempSync, rmSync } from "node:fs";
import { createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { ClusterError, nodeNames, type System } from "../cluster/index.js";
import { tinySystem } from "../test/tiny-system/description.js";
import { ask, EngineError, remoteHost } from "./engine.js";
import { cleanDocker, createDockerCluster, probeDocker } from "./index.js";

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

test("an engine that accepts and never answers is given up on", async () => {
  const path = join(directory, "silent.sock");
  const server: Server = createServer(() => undefined);
  await new Promise<void>((resolve) => server.listen(path, resolve));
  vi.stubEnv("DOCKER_HOST", `unix://${path}`);
  const error = await bootError();
  expect(error.message).toContain("no answer within 5000 ms");
  server.close();
});

test("a failed boot can be torn down, and cleaning and probing say the same", async () => {
  vi.stubEnv("DOCKER_HOST", `unix://${directory}/nowhere.sock`);
  const failing = cluster();
  await expect(failing.boot(AbortSignal.timeout(30_000))).rejects.toThrow("no Docker engine answers");
  expect((await failing.teardown()).leftBehind).toEqual([]);
  await expect(cleanDocker()).rejects.toThrow("no Docker engine answers");
  const probe = await probeDocker();
  expect(probe.engine.works).toBe(false);
  expect(probe.internalNetworks).toEqual({ works: false, reason: "not tried: no engine answers" });
});

test("invalid options are refused before any call to the engine", async () => {
  vi.stubEnv("DOCKER_HOST", `unix://${directory}/nowhere.sock`);
  const error = await bootError({ ...tinySystem(), refuses: () => "too shy" });
  expect(error.message).toBe("too shy");
});

test("a call has a time limit, and an error quotes the engine", async () => {
  const late = ask("wait", () => new Promise(() => undefined), { timeoutMs: 20 });
  await expect(late).rejects.toThrow(new EngineError("wait", "no answer within 20 ms", null));
  const answer = Object.assign(new Error("(HTTP code 409) conflict - name is taken "), { statusCode: 409 });
  const refused: unknown = await ask("create", () => Promise.reject(answer)).catch((reason: unknown) => reason);
  expect(refused).toMatchObject({ message: "Docker could not create: name is taken", status: 409 });
});
