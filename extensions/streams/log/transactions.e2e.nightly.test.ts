// The workload `log-transactions` with a client command in Python, against a log that this test serves from memory.
import { once } from "node:events";
import { existsSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { expect, onTestFinished, test } from "vitest";
import { createRandom, messageOf } from "../../../common/index.js";
import { TransactionalLog, type Bug } from "./testing/transactional-log.js";
import { lenientPlan, lenientRequirements, minos, temporaryFolder } from "../../../test/testing/minos.js";

const { operations_per_node: _, ...requirements } = lenientRequirements;

/** Serves the methods of a log, and resolves with the port. */
async function serve(bug?: Bug): Promise<number> {
  const log = new TransactionalLog(createRandom(1, "served log"), () => performance.now(), bug);
  const answerTo = (line: string): object => {
    const [method, parameters] = JSON.parse(line) as [string, unknown[]];
    try {
      return { result: Reflect.apply(Reflect.get(log, method) as () => unknown, log, parameters) };
    } catch (error) {
      return { error: messageOf(error) };
    }
  };

  const server = createServer((socket) => {
    const lines = createInterface({ input: socket });
    lines.on("line", (line) => socket.write(`${JSON.stringify(answerTo(line))}\n`));
    lines.on("error", () => socket.destroy());
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

async function runAgainst(port: number, ...flags: readonly string[]) {
  const cwd = temporaryFolder();
  const client = `python3 ${resolve("extensions/streams/log/testing/transactional-client.py")} ${port}`;
  const size = ["--concurrency", "4", "--keys", "2", "--time-limit", "3s", "--operation-timeout", "10s"];
  const args = ["run", "--client", client, "--nemesis", "none", ...size, ...lenientPlan({ requirements }), ...flags];
  const { code, out, err } = await minos(args, { cwd });
  return { cwd, code, text: out + err };
}

/** Expects this exit code from `minos check` for the latest run's folder and for its history. Returns both outputs. */
async function expectChecks(cwd: string, exitCode: number): Promise<readonly string[]> {
  const outputs: string[] = [];
  for (const path of ["results/latest", "results/latest/history.jsonl"]) {
    const { code, out, err } = await minos(["check", path], { cwd });
    expect(code, `${path}: ${out}${err}`).toBe(exitCode);
    outputs.push(out);
  }
  return outputs;
}

test("a correct log is valid, also for minos check, and in a second run at read-uncommitted", async () => {
  const port = await serve();
  const { cwd, code, text } = await runAgainst(port);
  expect(code, text).toBe(0);
  expect(text).toMatch(/transactions\s+processed\s+\d+\s+records/);
  expect(existsSync(join(cwd, "results/latest/report.html"))).toBe(true);
  await expectChecks(cwd, 0);

  // The server still has the logs of the first run, so this run is valid only if each log gets the run's prefix.
  const second = await runAgainst(port, "--consistency", "read-uncommitted");
  expect(second.code, second.text).toBe(0);
  await expectChecks(second.cwd, 0);
});

test("a log without fencing processes a record twice, also for minos check", async () => {
  const { cwd, code, text } = await runAgainst(await serve("no fencing"));
  expect(code, text).toBe(1);
  expect(text).toContain("processed twice");
  expect(existsSync(join(cwd, "results/latest/report.html"))).toBe(true);

  for (const out of await expectChecks(cwd, 1)) expect(out).toContain("processed twice");
});

test.each(["dropped-put", "failed-but-applied", "read-from-nowhere"])("the canary %s is caught", async (canary) => {
  const { text } = await runAgainst(await serve(), "--canary", canary, "--json");
  expect(text).toMatch(/"caught_by": ?"offset-log"/);
});
