// The Python client of docs/clients.md against a real etcd.
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { entryNamed } from "../../../plan/index.js";
import { describeInstalled } from "../../../system/testing/installed.js";
import { documentOf, minos, temporaryFolder } from "../../../test/testing/minos.js";

const args = ["run", "--system", "etcd", "--client", `python3 ${resolve("examples/etcd-client.py")}`, "--seed", "1"];

await describeInstalled(await entryNamed("etcd"), "etcd with a client in Python", () => {
  test("is valid under faults", { timeout: 180_000 }, async () => {
    const { code, out, err } = await minos([...args, "--time-limit", "15s"], { cwd: temporaryFolder() });
    expect(code, out + err).toBe(0);
  });

  test("has a violation if the canary falsifies its answers", { timeout: 180_000 }, async () => {
    const canaryFlags = ["--canary", "stale-read", "--nemesis", "none", "--time-limit", "5s", "--json"];
    const ended = await minos([...args, ...canaryFlags], { cwd: temporaryFolder() });
    expect(ended.code, JSON.stringify(documentOf(ended))).toBe(1);
  });
});
