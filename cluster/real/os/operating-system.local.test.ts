// Both implementations must tell the same about a real process.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, onTestFinished, test } from "vitest";
import { operatingSystem, portableSystem } from "./index.js";

const server = 'const s = net.createServer().listen(0, "127.0.0.1", () => process.send(s.address().port))';

test.each([
  ["the default", operatingSystem],
  ["ps with lsof", portableSystem],
])("%s shows a server's parent, command, environment, port, pause and end", async (_, os) => {
  const child = spawn(process.execPath, ["-e", server, "grüne Wiese"], {
    env: { MARK: "7" },
    stdio: ["ignore", "ignore", "ignore", "ipc"],
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  const [port] = (await once(child, "message")) as [number];
  const { pid = 0 } = child;
  const table = await os.processes();
  const { startTime } = os.processesSync([pid]).factsOf(pid) ?? {};
  expect(table.factsOf(pid)).toMatchObject({ parent: process.pid, state: "running", startTime });
  expect(table.commandOf(pid)).toContain(" grüne Wiese");
  expect(table.environmentOf(pid)).toContain("MARK=7");
  const held = async () => (await os.listeners([port])).map((one) => [one.isHeldBy(pid), one.isHeldBy(process.pid)]);
  await expect.poll(held).toEqual([[true, false]]);
  expect(os.bootId()).toBe(operatingSystem.bootId());

  const facts = async () => (await os.processes([pid])).factsOf(pid);
  child.kill("SIGSTOP");
  await expect.poll(facts).toMatchObject({ state: "paused" });
  child.kill("SIGKILL");
  await once(child, "exit");
  expect(await facts()).toBeNull();
});
