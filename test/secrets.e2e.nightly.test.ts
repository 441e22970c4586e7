// No file of a run or a campaign holds a secret of its options, and the run can still be repeated. The values are made up.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { payloadOf } from "../reports/testing/payload-of.js";
import { minos, temporaryFolder } from "./testing/minos.js";

/** It answers only if it has both secrets, and quotes them in its errors. */
const client = `
import json, os, sys
values, given = {}, os.environ.get("NAME", "") + " and " + os.environ["TOKEN"]
for line in sys.stdin:
    request = json.loads(line)
    answer = {"ok": values.get(request.get("key"))}
    if request["f"] == "describe": answer = {"ok": {"settings": ["NAME"]}}
    elif request["f"] == "open": pass
    elif given != "acorn" + "cup and beech" + "nut7" or request["id"] % 9 == 0: answer = {"fail": "denied for " + given}
    elif request["f"] == "put": values[request["key"]], answer = request["input"], {"ok": None}
    print(json.dumps({"id": request["id"], **answer}), flush=True)
`;
import { entriesBelow } from "../common/index.js";
const secrets = /acorncup|beechnut7/;

test.each([["run"], ["campaign", "--seed", "1..1"]])("minos %s shares no secret", async (...command) => {
  const cwd = temporaryFolder();
  const cache = temporaryFolder();
  writeFileSync(join(cwd, "client.py"), client);
  const environment = { XDG_CACHE_HOME: cache, GITHUB_STEP_SUMMARY: join(cwd, "summary.md") };
  const system = ["--client", "TOKEN=beechnut7 python3 client.py", "--set", "NAME=acorncup", "--nemesis", "none"];
  const load = ["--time-limit", "2s", "--concurrency", "1", "--keys", "1"];
  const files = ["--junit", "junit.xml", "--sarif", "minos.sarif"];
  const { out, err } = await minos([...command, ...system, ...load, ...files], { cwd, environment });
  expect(out + err).not.toMatch(secrets);
  const paths = entriesBelow(cwd).flatMap((entry) => (entry.isFile() ? [join(entry.parentPath, entry.name)] : []));
  const textOf = (path: string): string => {
    const text = readFileSync(path, "utf8");
    return path.endsWith("report.html") ? text + JSON.stringify(payloadOf(text).payload) : text;
  };
  expect(paths.filter((path) => secrets.test(textOf(path)))).toEqual([]);

  const again = ["run", "--json", "--allow-code", "--plan", paths.find((path) => path.endsWith("/plan.json")) ?? ""];
  expect((await minos(again, { cwd, environment })).out).toMatch(/"ok": [1-9]/);
  const elsewhere = await minos(again, { cwd, environment: { XDG_CACHE_HOME: temporaryFolder() } });
  expect([elsewhere.code, elsewhere.out]).toEqual([254, expect.stringContaining("set the variable MINOS_MASKED_")]);
});
