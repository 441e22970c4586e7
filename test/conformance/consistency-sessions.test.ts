// The rule about sessions (docs/models.md#sessions), applied to each format and to the models that need sessions.
import { describe, expect, test } from "vitest";
import { check } from "../../checker/index.js";
import { readHistory } from "../../extensions/formats/read-history.js";
import { judgeDocument, type Asked } from "../../plan/index.js";
// Some cases rest on the consistency models that this extension judges.
import "../../extensions/weaker-models/extension.js";

type Call = readonly [client: number, name: "write" | "read", value: number | null, outcome?: "info"];

const jepsenLines = (
  calls: readonly Call[],
  lineOf: (client: number, type: string, name: string, value: number | null) => string,
) =>
  calls.flatMap(([client, name, value, outcome = "ok"]) => [
    lineOf(client, "invoke", name, name === "read" ? null : value),
    lineOf(client, outcome, name, value),
  ]);

/** Each call has the time of the return before it, as on a coarse clock. */
const porcupineLines = (calls: readonly Call[], idOf = (client: number): number | undefined => client) =>
  calls.map(([client, name, value, outcome], index) =>
    JSON.stringify({
      ClientId: idOf(client),
      Input: name === "write" ? { Op: "put", Value: value } : { Op: "get" },
      Output: outcome === "info" ? { Unknown: true } : { Value: name === "read" ? value : null },
      Call: 10 * index,
      Return: 10 * index + 10,
    }),
  );

const writers: Readonly<Record<string, (calls: readonly Call[]) => readonly string[]>> = {
  edn: (calls) =>
    jepsenLines(
      calls,
      (client, type, name, value) => `{:process ${client}, :type :${type}, :f :${name}, :value ${value ?? "nil"}}`,
    ),
  json: (calls) => jepsenLines(calls, (process, type, f, value) => JSON.stringify({ process, type, f, value })),
  "history.txt": (calls) =>
    jepsenLines(calls, (client, type, name, value) => `${client}\t:${type}\t:${name}\t${value ?? "nil"}`),
  porcupine: (calls) => porcupineLines(calls),
};

function verdictOn(lines: readonly string[], consistency: string) {
  const asked = { model: "register", consistency, initial: null } as Asked;
  const document = readHistory(Buffer.from(`${lines.join("\n")}\n`), asked);
  if (document instanceof Error) throw document;
  return judgeDocument(document, { asked, budget: {}, corruptions: { count: 0 } }).verdict;
}

const ending: readonly Call[] = [
  [2, "write", 9],
  [2, "read", 9],
];
const timeOut: readonly Call[] = [
  [1, "write", 1],
  [1, "write", 2, "info"],
];

describe.each(["sequential", "causal", "read-your-writes"])("under %s", (model) => {
  describe.each(Object.entries(writers))("in the format %s", (_, write) => {
    test("a client that forgets its write after a time-out is accused", () => {
      expect(verdictOn(write([...timeOut, [1, "read", null], ...ending]), model).valid).toBe(false);
    });

    test("a new client may miss that write", () => {
      expect(verdictOn(write([...timeOut, [6, "read", null], ...ending]), model).valid).toBe(true);
    });

    test("an indeterminate write may take effect after later writes of its client", () => {
      const calls: readonly Call[] = [...timeOut, [1, "write", 3], [1, "read", 3], [1, "read", 2], ...ending];

      expect(verdictOn(write(calls), model).valid).toBe(true);
    });

    test("a history in which each client has one operation is unknown", () => {
      const { valid, unknown } = verdictOn(
        write([
          [1, "write", 1],
          [2, "read", null],
          [3, "read", 1],
        ]),
        model,
      );

      expect(valid).toBe("unknown");
      expect(unknown.map(({ advice }) => advice).join()).toContain("#sessions");
    });
  });

  test.each([
    ["no client is named", (): undefined => undefined],
    ["all ids are 0", (): number => 0],
    ["only some clients are named", (client: number) => (client === 1 ? undefined : client)],
  ])("if %s, a stale read is unknown, and a value from nowhere is a violation", (_, idOf) => {
    const reading = (value: number) =>
      porcupineLines([[1, "write", 1], [1, "write", 2], [1, "read", value], ...ending], idOf);

    expect(verdictOn(reading(1), model).valid).toBe("unknown");
    expect(verdictOn(reading(7), model).valid).toBe(false);
  });
});

test("operations in code keep the past of the session that they name", async () => {
  const operations = [
    { process: 0, function: "put", input: 1, output: null, callNs: 0, returnNs: 1 },
    { process: 0, function: "get", input: null, callNs: 2, returnNs: null },
    { process: 5, session: 0, function: "get", input: null, output: null, callNs: 4, returnNs: 5 },
  ];

  const { valid } = await check(operations, "register", { consistency: "read-your-writes" });

  expect(valid).toBe(false);
});
