// Tests that the report of a history file keeps the file's own times: line numbers, very short
// steps, or a distant origin.
import { expect, test } from "vitest";
import { judge, linearizable, type Verdict } from "../checker/index.js";
import { readHistory } from "../extensions/formats/read-history.js";
import type { HistoryDocument } from "../history/index.js";
import { builtInKinds } from "../nemesis/index.js";
import { encodePayload } from "./encode-payload.js";
import { unpackSections } from "./encoding/pack-sections.js";
import { reportOfHistory } from "./recorded-history.js";
import { drawPicture } from "./picture/picture.js";
import { seconds, duration, timeTicks } from "./viewer/src/format.js";
import { decodeRun } from "./viewer/src/run.js";
import { historyFile } from "./viewer/src/timeline/history-file.js";

const steps = [
  ":invoke, :process 0, :f :write, :value 5",
  ":ok, :process 0, :f :write, :value 5",
  ":invoke, :process 0, :f :write, :value 6",
  ":ok, :process 0, :f :write, :value 6",
  ":invoke, :process 1, :f :read, :value nil",
  ":ok, :process 1, :f :read, :value 5",
];
const timed = (times: readonly number[]): string =>
  steps.map((step, at) => `{:type ${step}, :time ${times[at] ?? 0}}\n`).join("");

function read(text: string): HistoryDocument {
  const document = readHistory(text);
  if (document instanceof Error) throw document;
  return document;
}

function judged({ events, model, initial, reading }: HistoryDocument): Verdict {
  return judge({ mode: "history", events, checker: linearizable(model), initial, clock: reading.clock });
}

test.each([
  ["no times", steps.map((step) => `{:type ${step}}\n`).join(""), "line 6", "2 lines", "line 2"],
  ["several maps on a line", `[${steps.map((step) => `{:type ${step}}`).join(" ")}]`, "event 6", "2 events", "event 2"],
  ["times of a few nanoseconds", timed([1, 2, 3, 4, 8, 9]), "9\u2009ns", "2 ns", "2\u2009ns"],
  [
    "a clock that began long ago",
    timed([0, 1, 2, 3, 4, 5].map((s) => (7000 + s) * 1e9)),
    "7005.000 s",
    "2.00 s",
    "7002 s",
  ],
])("%s: the page prints them unchanged, and its export gets the file's verdict", (_, text, certain, apart, tick) => {
  const document = read(text);
  const verdict = judged(document);
  const { events, model, initial, reading } = document;
  const input = reportOfHistory({
    name: "some.edn",
    assumed: ["format edn", "model cas-register"],
    clock: reading.clock,
    events,
    model,
    initial,
    keyed: false,
    verdict,
    faultKinds: builtInKinds(),
    rerun: "minos check some.edn",
  });
  const picture = drawPicture(input).svg;
  const run = decodeRun(unpackSections(encodePayload(input)));
  const [violation] = run.payload.verdict.violations;
  expect(seconds(violation?.timeNs ?? 0)).toBe(certain);
  expect(picture).toContain(certain.replace(".000 s", ".0000 s"));
  expect(picture).not.toContain("nothing was broken");
  const [first = 0, second = 0] = run.operations.callNs;
  expect(duration(second - first)).toBe(apart);
  expect(timeTicks(0, run.endNs, 5).map((one) => one.text)).toContain(tick);
  expect(run.payload.plan).toMatchObject({ name: "some.edn", assumed: ["format edn", "model cas-register"] });

  const exported = historyFile(run, [0, 1, 2], "these", run.endNs);
  if (!exported.ok) throw new Error(exported.problem);
  const again = read(exported.text);
  expect(again.operations.map(({ callNs, returnNs }) => [callNs, returnNs])).toEqual(
    document.operations.map(({ callNs, returnNs }) => [callNs, returnNs]),
  );
  expect([again.reading.clock, judged(again).summary]).toEqual([reading.clock, verdict.summary]);
});
