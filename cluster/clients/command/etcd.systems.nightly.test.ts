// The Python client of docs/clients.md against a real etcd.
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { expect, test } from "vitest";
import { entryNamed } from "../../../system/source.js";
import { describeInstalled } from "../../../system/testing/installed.js";
import { anyLag, documentOf, lenientPlan, minos, temporaryFolder } from "../../../test/testing/minos.js";

const client = `python3 ${resolve("examples/etcd-client.py")}`;
const load = ["--seed", "1", "--concurrency", "6", "--keys", "2", "--rate", "60"];
const args = ["run", "--system", "etcd", "--client", client, ...load];

/** The example with a digest, in which n2 has lost a key. */
const withLostKey = readFileSync("examples/etcd-client.py", "utf8")
  .replace('"cas"]}', '"cas", "digest"]}\n    if f == "digest": return digest()')
  .replace('    if f == "open":', '$&\n        global node\n        node = request["node"]')
  .replace(
    "def perform",
    `def digest():
    own = post("range", {"key": "AA==", "range_end": "AA==", "serializable": True})
    data = {b64decode(one["key"]).decode(): b64decode(one["value"]).decode() for one in own["kvs"]}
    if node == "n2": del data["k0"]
    return {"position": own["header"]["revision"], "data": data}

$&`,
  );

await describeInstalled(await entryNamed("etcd"), "etcd with a client in Python", () => {
  test("is valid under faults", { timeout: 180_000 }, async () => {
    const plan = lenientPlan({ requirements: anyLag });
    const { code, out, err } = await minos([...args, "--time-limit", "15s", ...plan], { cwd: temporaryFolder() });
    expect(code, out + err).toBe(0);
  });

  test("has a violation if a digest lacks a key, and so has the stored run", { timeout: 180_000 }, async () => {
    const cwd = temporaryFolder();
    writeFileSync(join(cwd, "client.py"), withLostKey);
    const flags = ["--nemesis", "none", "--time-limit", "2s", "--keys", "1", "--concurrency", "3", "--rate", "50"];
    const ran = await minos(["run", "--system", "etcd", "--client", "python3 client.py", ...flags, "--json"], { cwd });
    const message: unknown = expect.stringMatching(/`k0` is .* on n1 and n3, but absent on n2/);
    const verdict = { valid: false, violations: [{ class: "replica divergence", message }] };
    expect(documentOf(ran), ran.err).toMatchObject(verdict);
    const checked = await minos(["check", dirname(String(documentOf(ran)["report"])), "--json"], { cwd });
    expect(documentOf(checked), checked.err).toMatchObject({ results: [verdict] });
  });

  test("has a violation if the canary falsifies its answers", { timeout: 180_000 }, async () => {
    const canaryFlags = ["--canary", "stale-read", "--nemesis", "none", "--time-limit", "5s", "--json"];
    const ended = await minos([...args, ...canaryFlags], { cwd: temporaryFolder() });
    expect(ended.code, JSON.stringify(documentOf(ended))).toBe(1);
  });
});
