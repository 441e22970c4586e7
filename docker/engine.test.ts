// Shows that the program `docker` and Minos' own client choose the same engine.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test, vi } from "vitest";
import { temporaryFolder } from "../test/testing/minos.js";
import { connectEngine, engineVariables } from "./engine.js";

afterEach(() => void vi.unstubAllEnvs());

test.each(["", "unix:///chosen.sock"])("with Docker Desktop and DOCKER_HOST=%j, both use one socket", async (host) => {
  const home = temporaryFolder();
  mkdirSync(join(home, ".docker/run"), { recursive: true });
  writeFileSync(join(home, ".docker/run/docker.sock"), "");
  vi.stubEnv("HOME", home);
  vi.stubEnv("DOCKER_HOST", host);

  const modem = connectEngine().modem as unknown as { getSocketPath(): Promise<string> };

  expect(engineVariables().DOCKER_HOST).toBe(`unix://${await modem.getSocketPath()}`);
});
