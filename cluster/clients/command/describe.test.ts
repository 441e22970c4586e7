import { expect, test } from "vitest";
import { UsageError } from "../../../common/index.js";
import { inVirtualTime } from "../../../test/testing/clock.js";
import { describeClient, systemOfClient, withClient } from "./index.js";
import { described, scripted, type Script } from "./testing/scripted.js";
import { workloadNamed } from "../../../plan/names.js";
// Some cases name a model or a workload of these extensions.
import "../../../extensions/objects/extension.js";
import "../../../extensions/streams/extension.js";
// Some cases name a workload of this extension.
import "../../../extensions/transactions/extension.js";

function ask(script: Script) {
  const { processes, start } = scripted(script);
  return { processes, asked: inVirtualTime(describeClient("client", { start })) };
}

test("a description tells functions from the protocol's own requests, and its process ends", async () => {
  const ok = { functions: ["get", "setup", "status"], routes: true, settings: ["READS"], workload: "set" };
  const { asked, processes } = ask(() => ({ ok }));
  expect(await asked).toMatchObject({ ...ok, functions: ["get"], hasSetUp: true, hasStatus: true });
  expect(processes).toMatchObject([{ isAlive: false, seen: [{ id: 1, f: "describe" }] }]);
});

test.each([{ fail: "what?" }, { info: "what?" }, { ok: null }])(
  "the answer %j means get and put, and the user learns that",
  async (answer) => {
    const note = expect.stringContaining("no setup, no status and no routing");
    expect(await ask(() => answer).asked).toMatchObject({ functions: ["get", "put"], routes: false, note });
  },
);

test("a client that starts, but dies of describe, has get and put, and the user learns why", async () => {
  const { functions, note } = await ask((_, process) => (process.exit(1, "KeyError: 'key'"), null)).asked;
  expect(functions).toEqual(["get", "put"]);
  expect(note).toContain("KeyError: 'key'");
});

test.each<[string, Script, string]>([
  ["prints a banner", () => "> npm start", "`> npm start`, which is not JSON"],
  ["misspells a field", () => ({ ok: { function: [] } }), "function: expected an object with some of functions"],
  ["ends without output", (_, process) => (process.exit(0), null), "exited (code 0) without an answer"],
  [
    "hangs",
    (_, process) => {
      process.atEnd = () => undefined;
      return null;
    },
    "no answer",
  ],
  [
    "does not flush",
    (_, process) => {
      process.atEnd = () => {
        process.print('{"id":1,"ok":null}\n');
        process.exit(0);
      };
      return null;
    },
    'within 10 s; expected a line such as {"id":1,"ok":…}. Flush after each line',
  ],
])("a client that %s is a usage error", async (_, script, message) => {
  const { asked, processes } = ask(script);
  await expect(asked).rejects.toThrow(UsageError);
  await expect(asked).rejects.toThrow(message);
  expect(processes.filter(({ isAlive }) => isAlive)).toEqual([]);
});

test("a rule that does not declare its protocol is refused, because it may compare outcomes with a former word", async () => {
  const { asked } = ask(() => ({ ok: { functions: ["book", "judge"] } }));

  await expect(asked).rejects.toThrow(UsageError);
  await expect(asked).rejects.toThrow('may expect the outcome "unknown", which is now called "info"');
});

test("a rule that declares the protocol 2 is accepted", async () => {
  const { asked } = ask(() => ({ ok: { protocol: 2, functions: ["book", "judge"] } }));

  expect(await asked).toMatchObject({ functions: ["book"], rule: { draws: false } });
});

test("a client may compile for a minute", async () => {
  const { asked } = ask((_, process) => {
    process.atEnd = () => undefined;
    setTimeout(() => process.print('{"id":1,"ok":{"routes":true}}\n'), 60_000);
    return null;
  });
  expect((await asked).routes).toBe(true);
});

test.each([
  [["get", "put", "cas"], "register"],
  [["get", "put"], "read-write"],
  [["transaction"], "list-append"],
  [["generate", "send", "poll"], "log"],
  [["set-add", "set-get", "transfer", "balances"], "bank"],
  [["set-add", "set-get"], "set"],
  [["put-entry", "delete-entry", "watch", "events"], "watch"],
])("a client with %j gets the workload %s", (functions, workload) => {
  const client = { ...described, functions };
  expect(workloadNamed(undefined, systemOfClient("tested", client)).name).toBe(workload);
  const own = { ...systemOfClient("own", { ...described, workload: "mutex" }), repeatsRequests: true };
  expect(withClient(own, client)).toMatchObject({ functions, repeatsRequests: false });
  expect(workloadNamed(undefined, withClient(own, client)).name).toBe(workload);
});
