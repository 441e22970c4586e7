// Our history.edn, with its whole expected text.
import { expect, test } from "vitest";
import type { HistoryEvent } from "../../../history/event.js";
import type { JsonValue } from "../../../history/operation.js";
import { readHistory } from "../read-history.js";
import { parseEdn } from "../../../history/edn/parse.js";
import { printEdn } from "../../../history/edn/values.js";
import { formatEdn } from "./write-edn.js";

test("every kind of event has its line", () => {
  const common = { function: "cas", key: "a", process: 1 } as const;
  const events: HistoryEvent[] = [
    {
      type: "header",
      format: "minos-history",
      version: 1,
      model: "cas-register",
      initial: null,
      keyed: true,
      clock: { unit: "ns", origin: "run-start" },
      plan: "p",
      run: "r",
      build: null,
      concurrency: 2,
      startedAt: "now",
    },
    { type: "phase", time: 0, phase: "load" },
    { type: "invoke", time: 1, process: 0, thread: 0, node: "n1", function: "get", key: "a", input: null },
    { type: "invoke", time: 2, thread: 1, node: null, input: { expected: "x", new: null }, ...common },
    { type: "ok", time: 3, process: 0, function: "get", key: "a", output: { b: [1] } },
    { type: "ok", time: 4, ...common, output: { status: "mismatch", observed: "y" } },
    {
      type: "fault",
      time: 5,
      fault: 0,
      stage: "requested",
      kind: "kill",
      spec: { kind: "kill" },
      targets: ["n1"],
      evidence: {},
    },
    { type: "invoke", time: 6, process: 0, thread: 0, node: "n1", function: "put", key: "a", input: 7 },
    { type: "info", time: 7, process: 0, function: "put", key: "a", output: null, error: 'time"out' },
  ];
  expect(formatEdn(events)).toBe(`{:index 0, :time 1, :type :invoke, :process 0, :f :read, :value ["a" nil], :node "n1"}
{:index 1, :time 2, :type :invoke, :process 1, :f :cas, :value ["a" ["x" :minos/absent]]}
{:index 2, :time 3, :type :ok, :process 0, :f :read, :value ["a" {"b" [1]}]}
{:index 3, :time 4, :type :fail, :process 1, :f :cas, :value ["a" ["x" :minos/absent]], :observed "y", :minos/status :mismatch}
{:index 4, :time 5, :type :info, :process :nemesis, :f :kill, :value {:fault 0, :stage :requested, :targets ["n1"]}}
{:index 5, :time 6, :type :invoke, :process 0, :f :write, :value ["a" 7], :node "n1"}
{:index 6, :time 7, :type :info, :process 0, :f :write, :value ["a" 7], :error "time\\"out"}
`);
});

/**
 * Knossos' register for sequential operations. It starts with nil, and a read of nil is unknown.
 */
function knossosAccepts(text: string): boolean {
  let state = "nil";
  return parseEdn(text).forms.every((form) => {
    const fields = new Map(
      form.kind === "map" ? form.entries.map(([key, value]) => [printEdn(key), printEdn(value)]) : [],
    );
    const value = fields.get(":value") ?? "nil";
    if (fields.get(":type") !== ":ok") return true;
    if (fields.get(":f") === ":write") state = value;
    return value === "nil" || value === state;
  });
}

test.each([
  [
    "a write that is gone",
    null,
    [
      ["put", 5],
      ["get", null],
    ],
    false,
  ],
  [
    "nothing was there",
    null,
    [
      ["get", null],
      ["put", 5],
      ["get", 5],
    ],
    true,
  ],
  [
    "something was there",
    0,
    [
      ["get", 0],
      ["put", null],
      ["get", null],
    ],
    true,
  ],
  ["what was there is gone", 0, [["get", null]], false],
] as const)(
  "%s: Knossos judges our history.edn as Minos does, and it reads back as it was",
  (_, initial, steps, valid) => {
    const header = {
      type: "header",
      format: "minos-history",
      version: 1,
      model: "cas-register",
      initial,
      keyed: false,
      clock: { unit: "ns", origin: "run-start" },
      plan: "p",
      run: "r",
      build: null,
      concurrency: 1,
      startedAt: "now",
    } as const;
    const events = steps.flatMap(([name, value]: readonly [string, JsonValue], at): readonly HistoryEvent[] => {
      const common = { process: 0, function: name, key: null };
      const [input, output] = name === "get" ? [null, value] : [value, null];
      return [
        { type: "invoke", time: 2 * at + 1, thread: 0, node: null, input, ...common },
        { type: "ok", time: 2 * at + 2, output, ...common },
      ];
    });
    const text = formatEdn([header, ...events]);
    expect(knossosAccepts(text)).toBe(valid);
    const document = readHistory(text);
    if (document instanceof Error) throw document;
    expect([document.initial, document.events]).toEqual([initial, events]);
  },
);
