// The Python client of docs/clients.md against a real etcd.
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { entryNamed } from "../../../plan/index.js";
import { describeInstalled } from "../../../system/testing/installed.js";
import { documentOf, minos, temporaryFolder } from "../../../test/testing/minos.js";

const words = ["run", "--system", "etcd", "--client", `python3 ${resolve("examples/etcd-client.py")}`, "--seed", "1"];

await describeInstalled(await entryNamed("etcd"), "etcd with a client in Python", () => {
  test("is valid under faults", { timeout: 180_000 }, async () => {
    const { code, out, err } = await minos([...words, "--time-limit", "15s"], { cwd: temporaryFolder() });
    expect(code, out + err).toBe(0);
  });

  test("has a violation if the canary lies about its answers", { timeout: 180_000 }, async () => {
    const lying = ["--canary", "stale-read", "--nemesis", "none", "--time-limit", "5s", "--json"];
    const ended = await minos([...words, ...lying], { cwd: temporaryFolder() });
    expect(ended.code, JSON.stringify(documentOf(ended))).toBe(1);
  });
});
