import { expect, test } from "vitest";
import { tinySystem } from "../../../test/tiny-system/description.js";
import type { Client, JsonValue } from "../../index.js";
import { withKeyPrefix } from "./prefix.js";

test("the client of a module gets keys with a prefix, and its answers lose it", async () => {
  const sent: JsonValue[] = [];
  const echo: Client = {
    invoke: async ({ key, input }) => ({ outcome: "ok", output: sent[sent.push(key ?? input) - 1] ?? null }),
    close: () => undefined,
  };
  const system = withKeyPrefix({ ...tinySystem(), connect: async () => echo });
  const client = await system.connect({ host: "", port: 0 }, new AbortController().signal);
  const hooks = { called: () => undefined, returned: () => undefined };
  const input = [["w", "k1", 1]];
  await client.invoke({ function: "get", key: "k1", input: null, timeoutMs: 1 }, hooks);
  const { output } = await client.invoke({ function: "transaction", key: null, input, timeoutMs: 1 }, hooks);
  expect(sent).toEqual([expect.stringMatching(/^minos-\w{12}-k1$/), [["w", sent[0], 1]]]);
  expect(output).toEqual(input);
});
