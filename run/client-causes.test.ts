import { expect, test } from "vitest";
import { judge, linearizable } from "../checker/index.js";
import { History, type HistoryEvent, type JsonValue } from "../history/index.js";
import { withClientCauses, withLibraryFlaws } from "./client-causes.js";

/** Reads see 7, 8 and 7 again. The put of 7 ends at `endMs`, and that of 8 begins at 10 ms. */
const messageIfPutEndsAt = (endMs: number) =>
  messageOf([
    ["put", 7, 0, endMs],
    ["get", 7, 2, 3],
    ["put", 8, 10, 11],
    ["get", 8, 12, 13],
    ["get", 7, 30, 31],
  ]);

function messageOf(
  operations: readonly (readonly [name: string, value: JsonValue, fromMs: number, toMs: number])[],
  advise = withClientCauses,
) {
  const events = operations.flatMap(([name, value, fromMs, toMs], process) => {
    const [input, output] = name === "put" ? [value, null] : [null, value];
    const common = { process, function: name, key: "k0" };
    return [
      { ...common, type: "invoke", time: fromMs * 1e6, thread: process, node: null, input },
      { ...common, type: "ok", time: toMs * 1e6, output },
    ] as const satisfies readonly HistoryEvent[];
  });
  const history = History.of(events.toSorted((one, other) => one.time - other.time));
  const verdict = judge({ mode: "history", events: history, checker: linearizable("cas-register"), initial: null });
  return advise(verdict, history).violations[0]?.sentence;
}

test("a value that returns may be a resent write only if that write was still under way", () => {
  expect(messageIfPutEndsAt(20)).toMatch(/had replaced 7.* Possible cause: the client's library sent a write again/);
  expect(messageIfPutEndsAt(5)).toMatch(/had replaced 7(?!.*Possible cause)/);
});

test("if no get ever saw a value, the client may not write at all", () => {
  expect(
    messageOf([
      ["put", 7, 0, 1],
      ["get", null, 2, 3],
    ]),
  ).toContain("Possible cause: the client does not write or commit");
});

test("a flaw of a library is named only if the violation shows one of its functions", () => {
  const withFlawIn = (name: string) =>
    messageOf(
      [
        ["put", 7, 0, 1],
        ["get", 8, 2, 3],
      ],
      (verdict, history) => withLibraryFlaws(verdict, [{ functions: [name], advice: "Toy 1.0 guesses." }], history),
    );
  expect(withFlawIn("get")).toMatch(/\. Possible cause: the client's library\. Toy 1\.0 guesses\.$/);
  expect(withFlawIn("cas")).not.toContain("Possible cause");
});
