// Runs the workload `lifecycle` with a client command that has only the four required functions. Its store is a folder
// with a file for each entry, so Minos starts no system.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import {
  documentOf,
  lenientPlan,
  lenientRequirements,
  minos,
  temporaryFolder,
} from "../../../../test/testing/minos.js";

const client = `
import json, os, pathlib, sys
for line in sys.stdin:
    request = json.loads(line)
    name, key, answer = request["f"], request.get("key"), None
    entry = pathlib.Path(f"{key}.{request.get('input')}")
    entries = list(pathlib.Path().glob(f"{key}.*"))
    if name == "describe": answer = {"functions": ["bucket-put", "bucket-remove", "bucket-list", "bucket-drop"]}
    if name == "bucket-put": entry.touch()
    if name == "bucket-remove": entry.unlink(missing_ok=True)
    if name == "bucket-list": answer = [int(file.suffix[1:]) for file in entries]
    if name == "bucket-drop" and not os.getenv("KEEPS_FILES"):
        for file in entries: file.unlink(missing_ok=True)
    print(json.dumps({"id": request["id"], "ok": answer}), flush=True)
`;

async function run(environment = {}) {
  const cwd = temporaryFolder();
  writeFileSync(join(cwd, "client.py"), client);

  const load = ["--time-limit", "2s", "--keys", "1", "--concurrency", "2", "--operation-timeout", "10s"];
  const plan = lenientPlan({ requirements: { ...lenientRequirements, operations_per_node: 0 } });
  const args = ["run", "--client", "python3 client.py", "--nemesis", "none", ...load, ...plan, "--json"];
  return documentOf(await minos(args, { cwd, environment }));
}

test("a client with buckets gets the workload lifecycle, which finds a drop that leaves its files behind", async () => {
  const [correct, faulty] = await Promise.all([run(), run({ KEEPS_FILES: "1" })]);

  expect(correct["summary"]).toMatch(/^Valid.* were deleted/);
  expect(faulty["summary"]).toMatch(/deleted entry returned.*its bucket was dropped/);
});
