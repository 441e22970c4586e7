// A run is not valid if its clients talk to another copy of the system, or if a function never has an effect.
import { spawn } from "node:child_process";
import { join } from "node:path";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { freePorts } from "../../cluster/toxiproxy/testing/leased.js";
import { anyLag, documentOf, lenientPlan, minos, temporaryFolder } from "../testing/minos.js";
import { buildJarImage, jarFile, jarProgram, runJarInCompose } from "./jar.js";
import { unwrapped } from "../testing/unwrapped.js";

beforeAll(buildJarImage, 600_000);

const withCause = (cause: string) => ({
  valid: "unknown",
  unknown: expect.arrayContaining([expect.objectContaining({ cause })]),
});

/** Starts a Jar of which Minos knows nothing, and returns its port. */
async function startAnotherCopy(): Promise<number> {
  const nextPort = await freePorts(1);
  const port = nextPort();

  const copy = spawn(jarProgram("plain"), [temporaryFolder(), `127.0.0.1:${port}`], { stdio: "ignore" });
  onTestFinished(() => void copy.kill("SIGKILL"));
  return port;
}

test.each(["kill", "pause"])("a client that dials localhost makes a run with only %s unknown", async (kind) => {
  const port = await startAnotherCopy();
  const args = ["--nemesis", kind, "--time-limit", "8s", "--seed", "1", ...lenientPlan()];
  const ended = await runJarInCompose("one.yaml", args, { LOCAL_PORT: String(port) });
  expect(documentOf(ended)).toMatchObject(withCause("answered-while-down"));
});

test("check-system pauses all servers, and finds a client that routes to another copy", async () => {
  const port = await startAnotherCopy();
  const routing = `sed 's/{"functions"/{"routes": True, "functions"/' ${jarFile("compose/client.py")} > routes.py`;
  const cwd = temporaryFolder();
  await new Promise((done) => spawn("sh", ["-c", routing], { cwd }).once("close", done));
  const args = ["--compose", jarFile("compose/three.yaml"), "--client", `LOCAL_PORT=${port} python3 routes.py`];
  const { code, out } = await minos(["check-system", ...args], { cwd });
  expect([code, unwrapped(out)]).toEqual([
    2,
    expect.stringMatching(/^wrong .* succeeded while all servers were down/m),
  ]);
});

test("a system whose delete never deletes is not valid", async () => {
  const cwd = temporaryFolder();
  const client = `python3 ${jarFile("objects-client.py")} ${join(cwd, "state")} watch sys-never-deletes`;
  const load = ["--workload", "watch", "--nemesis", "none", "--time-limit", "4s", "--concurrency", "4", "--seed", "1"];
  const ended = await minos(["run", "--json", "--client", client, ...load, ...lenientPlan({ requirements: anyLag })], {
    cwd,
  });
  expect(documentOf(ended)).toMatchObject(withCause("function-fails"));
});

test.each([
  ["tells-more", "✓ valid"],
  ["sys-early-progress", "missed event"],
  ["sys-stale-previous", "wrong previous value"],
])("the progress and the previous values of the client %s are judged: %s", async (variant, verdict) => {
  const cwd = temporaryFolder();
  const client = `python3 ${jarFile("objects-client.py")} ${join(cwd, "state")} watch ${variant}`;
  const load = ["--workload", "watch", "--nemesis", "none", "--time-limit", "4s", "--concurrency", "4", "--seed", "1"];
  expect(
    (await minos(["run", "--client", client, ...load, ...lenientPlan({ requirements: anyLag })], { cwd })).out,
  ).toContain(verdict);
});
