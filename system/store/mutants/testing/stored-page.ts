// Compares the report of a stored, simulated run with the raw files beside it.
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect } from "vitest";
import type { TraceEvent } from "../../../../cluster/index.js";
import type { Diagram } from "../../../../extensions/simulation/trace/diagram.js";
import type { HistoryEvent } from "../../../../history/index.js";
import { payloadOf } from "../../../../reports/testing/payload-of.js";
import { flawsOfCause } from "./cause-in-trace.js";

const linesOf = (file: string): readonly unknown[] =>
  readFileSync(file, "utf8")
    .trimEnd()
    .split("\n")
    .slice(1)
    .map((line) => JSON.parse(line) as unknown);

/** Reads the report at `path`, with the operations, the faults and the trace of its run. */
export function storedPage(path: string) {
  const { payload, story } = payloadOf(readFileSync(path, "utf8"));
  const events = linesOf(join(dirname(path), "history.jsonl")) as readonly HistoryEvent[];
  const ends = events.flatMap((event) =>
    event.type === "ok" || event.type === "fail" || event.type === "info" ? event : [],
  );
  const endsByProcess = Map.groupBy(ends, ({ process }) => process);
  const operations = events
    .filter((event) => event.type === "invoke")
    .map(({ process, thread, node, time }) => {
      const end = endsByProcess.get(process)?.shift();
      return { thread, node, callNs: time, endNs: end?.time ?? Infinity, outcome: end?.type ?? "info" };
    });

  const diagram = payload.panels.find(({ id }) => id === "messages")?.content as Diagram | undefined;
  return {
    payload,
    story,
    operations,
    faultEvents: events.filter((event) => event.type === "fault"),
    trace: linesOf(join(dirname(path), "trace.jsonl")) as readonly TraceEvent[],
    finding: diagram?.causalTrace?.finding ?? null,
  };
}

export type StoredPage = ReturnType<typeof storedPage>;

export function expectCountsOfHistory({ payload: { summary }, operations, faultEvents }: StoredPage): void {
  const countOf = (outcome: string): number => operations.filter((operation) => operation.outcome === outcome).length;
  expect(summary.counts).toEqual({
    operations: operations.length,
    ok: countOf("ok"),
    fail: countOf("fail"),
    info: countOf("info"),
  });

  const confirmed = new Set(faultEvents.filter(({ stage }) => stage === "confirmed-on").map(({ fault }) => fault));
  expect(summary.faults).toMatchObject({
    confirmed: confirmed.size,
    recorded: new Set(faultEvents.map(({ fault }) => fault)).size,
  });
}

const secondsOf = (ns: number): string => `${(ns / 1e9).toFixed(3)} s`;

/** The node and the time of a stale read, the times of the faults, and how far each node had got. */
export function expectStoryOfHistory({ payload, story, operations, faultEvents, trace }: StoredPage): void {
  const [violation] = payload.verdict.violations;
  if (story === null || violation === undefined) return expect([story, violation]).toEqual([null, undefined]);

  const [, reader, time] = /^(n\d+).* returned an old value.* at ([\d.]+) s\./.exec(story.outcome[0] ?? "") ?? [];
  if (reader !== undefined) {
    const culprit = operations[violation.culprit ?? -1];
    expect(reader).toBe(culprit?.node);
    expect(Number(time)).toBeCloseTo((culprit?.endNs ?? 0) / 1e9, 2);
  }

  const requests = faultEvents.filter(({ stage }) => stage === "requested");
  const toldTimes = story.circumstances.flatMap((sentence) => /^(?:At|Between) ([\d.]+ s)/.exec(sentence)?.[1] ?? []);
  expect(requests.map((request) => secondsOf(request.time))).toEqual(expect.arrayContaining(toldTimes));

  for (const { node, decided } of payload.progressAtViolation?.nodes ?? []) {
    const timeNs = payload.progressAtViolation?.timeNs ?? 0;
    const last = trace.findLast((event) => event.what === "state" && event.node === node && event.time_ns <= timeNs);
    expect(last).toMatchObject({ state: { decided } });
  }
}

export function expectCauseInTrace({ payload, finding, operations, trace }: StoredPage): void {
  if (finding?.isCause !== true) return;
  const own = (payload.verdict.violations[0]?.operations ?? []).flatMap((row) => operations[row] ?? []);
  expect(flawsOfCause(finding, own, trace), finding.text).toEqual([]);
}
