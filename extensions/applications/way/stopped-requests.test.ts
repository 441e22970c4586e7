// Which requests the story names as stopped, in a made-up run of 40 s whose load ends after 9 s.
import { expect, test } from "vitest";
import type { FaultEvent, HistoryEvent } from "../../../history/index.js";
import { nodeEvent } from "../../../history/testing/node-events.js";
import { decodeReport, sentencesOf } from "../../../reports/index.js";
import { call, failedId, request, sampleApplication, take } from "../testing/sample-application.js";
import { operation } from "../../../checker/testing/builders.js";
import type { TracedRequest } from "../requests/events.js";

const timesMs = (fromMs: number, toMs: number, gapMs: number): readonly number[] =>
  Array.from({ length: Math.floor((toMs - fromMs) / gapMs) + 1 }, (_, index) => fromMs + index * gapMs);

const series = (kind: string, times: readonly number[], more: Partial<TracedRequest> = {}) =>
  times.map((atMs) => request(atMs, kind, { connection: 9, ...more }));

const onOwnConnections = (kind: string) =>
  timesMs(200, 4_000, 200).map((atMs) => request(atMs, kind, { connection: atMs }));

function killAt(atMs: number): readonly FaultEvent[] {
  const spec = { kind: "kill-caller", requests: ["POST /lock"] };
  const fault = { type: "fault", fault: 0, kind: spec.kind, spec, targets: ["worker"], evidence: {} } as const;
  const stages = ["requested", "confirmed-on", "heal-requested", "confirmed-off"] as const;
  return stages.map((stage, index) => ({ ...fault, stage, time: (atMs + 50 * index) * 1e6 }));
}

const load = timesMs(25, 9_000, 50).map((atMs) =>
  operation(0, "settled", null, false, atMs * 1e6, (atMs + 1) * 1e6, { process: 2 }),
);
const polls = series("POST /poll", timesMs(0, 40_000, 500));

function storyWith(happenings: readonly (TracedRequest | HistoryEvent)[]): string {
  const lost = take(2_100, [failedId], { broken: "answer-lost" });
  const { story } = decodeReport(sampleApplication([...load, ...polls, ...lost, ...happenings]));
  return story === null ? "" : sentencesOf(story).join(" ");
}

const sweeps = series("POST /sweep", timesMs(100, 1_000, 300));

test("a sweep that never came again is told with the kill before that, ahead of the loss", () => {
  expect(storyWith([...sweeps, ...killAt(1_200)])).toContain(
    "Minos killed worker just after the answer to POST /lock. `POST /sweep`, which worker had sent about every 300 ms, never came again after 1.000 s. The id",
  );
});

test.each<[story: string, ofId: readonly TracedRequest[], killMs: number]>([
  ["an id that no fault has met", take(2_100, [failedId]), 1_200],
  ["an id whose worker the fault has killed", take(2_100, [failedId]), 2_200],
])("the story of %s tells the fault before a stopped sweep only once", (_, ofId, killMs) => {
  const spec = { kind: "kill" };
  const kill = killAt(killMs).map((event) => ({ ...event, kind: spec.kind, spec }));
  const lastSweeps = series("POST /sweep", timesMs(100, killMs, 300));
  const { story } = decodeReport(sampleApplication([...load, ...polls, ...ofId, ...lastSweeps, ...kill]));
  const text = story === null ? "" : sentencesOf(story).join(" ");

  expect(text.match(/Minos took worker down/g)).toHaveLength(1);
  expect(text).toMatch(/Minos took worker down.*`POST \/sweep`, which worker had sent/);
});

test.each<[claim: string, happenings: readonly (TracedRequest | HistoryEvent)[], kind: string]>([
  ["a heartbeat that ends without any fault is named", series("PING", timesMs(0, 4_000, 200)), "PING"],
  ["a sweep that opens a connection each time is named", onOwnConnections("POST /sweep"), "POST /sweep"],
  ["a timer is named although the load has ended with it", series("VACUUM", timesMs(0, 9_000, 1_000)), "VACUUM"],
  [
    "a regular call to the outside service is named",
    timesMs(0, 4_000, 500).map((atMs) => call(atMs, 0, { ids: [], route: "POST /alive" })),
    "POST /alive",
  ],
])("%s", (_, happenings, kind) => {
  expect(storyWith(happenings)).toContain(`\`${kind}\`, which worker had sent`);
});

test.each<[claim: string, happenings: readonly (TracedRequest | HistoryEvent)[]]>([
  [
    "a duty that another replica takes over has not stopped",
    [...sweeps, ...killAt(1_200), ...series("POST /sweep", timesMs(5_000, 40_000, 300), { caller: "worker-2" })],
  ],
  ["a request that ends with the load has not stopped", series("COMMIT ORDER", timesMs(30, 9_000, 50))],
  ["the requests of a warm-up are not regular", series("PREPARE", timesMs(10, 100, 10))],
  ["the logins after a fault are not regular", [...killAt(1_200), ...series("login", timesMs(1_400, 1_410, 2))]],
  [
    "the requests with which a worker begins each life are not regular",
    [...killAt(1_200), nodeEvent("started", "worker", 1_300e6), ...series("LISTEN", timesMs(100, 2_500, 400))],
  ],
  [
    "the requests that set up each new connection are not regular",
    [...onOwnConnections("SUBSCRIBE"), request(30_000, "GET job", { connection: 4_000 })],
  ],
  ["the preparations of statements are not regular", series("preparation of a statement", timesMs(0, 4_000, 200))],
  ["a slow timer may still come", series("ANALYZE", [0, 10_000, 20_000])],
])("%s", (_, happenings) => {
  expect(storyWith(happenings)).not.toContain("never came again");
});
