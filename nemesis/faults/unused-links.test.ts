// Real systems are silent for seconds, and open connections as they like. That must neither keep a
// fault from being confirmed, nor hide one that failed.
import { expect, test } from "vitest";
import { linkName, nodeName, nodeNames, type LinkObservation } from "../../cluster/index.js";
import { createRandom } from "../../common/index.js";
import type { Action } from "./actions.js";
import { delayLinks } from "./latency.js";
import { planFault } from "../testing/schedule-limits.js";
import type { Sample } from "./observe.js";
import { confirmOnUsedLinks } from "./unused-links.js";
import { confirmFlowing, type Observation } from "./confirmation.js";

/** The counts of a link at a time since the fault began or ended. */
type Traffic = (atMs: number) => Partial<LinkObservation>;

const links = ["n2", "n3"].map((to) => ({ from: nodeName("n1"), to: nodeName(to) }));
const nodes = nodeNames(3);

/** The action of a fault around n1. Its confirmations also judge the links towards n1, which `confirmOnUsedLinks` leaves out. */
function actionOf(fields: object): Action {
  const fault = { kind: "", target: { by: "name", nodes: ["n1"] }, at_ms: 0, for_ms: 1, ...fields } as const;
  const processes = new Map(nodes.map((node) => [node, "running" as const]));
  const view = { nodes, groups: [{ group: 0, members: nodes }], leaders: new Map(), processes, busyLinks: new Set([]) };
  const planned = planFault(fault, view, createRandom(1));
  return planned.type === "planned" ? planned.action : expect.fail(planned.reason);
}
const cut = actionOf({ kind: "partition", shape: "custom", mode: "stall", links: links.map(linkName) });
const delay = actionOf({ kind: "latency", latency_ms: 150, jitter_ms: 0 });
const limit = actionOf({ kind: "limit-data", limit_bytes: 1_000 });
const narrow = actionOf({ kind: "bandwidth", rate_kb_per_s: 1 });

function sampleOf(traffic: readonly Traffic[], atMs: number): Sample {
  const idle = { offeredBytes: 0, deliveredBytes: 0, lostBytes: 0, openConnections: 1, acceptedConnections: 1 };
  const seen = links.map((link, index) => ({ link, refusedConnections: null, ...idle, ...traffic[index]?.(atMs) }));
  return {
    startedMs: atMs,
    endedMs: atMs,
    processes: new Map(),
    ready: new Map(),
    links: new Map(seen.map((one) => [linkName(one.link), one])),
    attempts: new Map(links.map((link) => [linkName(link), "accepted"])),
    failures: [],
  };
}

function watch(action: Action, stage: "on" | "off", ...traffic: readonly Traffic[]): Observation {
  const last = sampleOf([], 0);
  const seen = { before: [last], last, observationMs: 150 };
  const healed = stage === "off";
  const inner = healed ? action.confirmOff(seen, last) : action.confirmOn(seen);
  const confirmation = confirmOnUsedLinks(links, inner, { unusedMs: 2_000, healed });
  for (let atMs = 0; ; atMs += 25) {
    const observation = confirmation.evaluate(sampleOf(traffic, atMs));
    if (observation.confirmed || atMs >= 10_000) return observation;
  }
}

/** Messages of 50 bytes. */
function messages({ firstMs = 10, everyMs = Infinity, delayMs = 0 }): Traffic {
  const sent = (atMs: number): number => (atMs < firstMs ? 0 : 50 + 50 * Math.floor((atMs - firstMs) / everyMs));
  return (atMs) => ({ offeredBytes: sent(atMs), deliveredBytes: sent(atMs - delayMs) });
}
const busy = messages({ everyMs: 10 });
const rare = messages({ everyMs: 1_500 });
const heldOnce = messages({ delayMs: Infinity });
const oneForEachRequest: Traffic = (atMs) => ({ ...busy(atMs), acceptedConnections: Math.floor(atMs / 10) });
const cutShort: Traffic = (atMs) => ({ ...oneForEachRequest(atMs), lostBytes: atMs });
const unused = (confirmed: boolean, ...names: readonly string[]) => ({
  confirmed,
  evidence: { links: Object.fromEntries(names.map((name) => [name, { unused: true }])) },
});
/** Neither confirmed nor exempt, so the run is unknown. */
const noticed = { confirmed: false, evidence: { links: { "n1>n3": expect.not.objectContaining({ unused: true }) } } };

test("a cut stays proved if its sender waits in silence for an answer", () => {
  expect(watch(cut, "on", heldOnce)).toMatchObject(unused(true, "n1>n3"));
});

test("a link that wakes up late must still prove the cut", () => {
  expect(watch(cut, "on", messages({ firstMs: 3_000, delayMs: Infinity }))).toMatchObject({
    confirmed: true,
    evidence: { links: { "n1>n2": { offered_bytes: 50, delivered_bytes: 0 } } },
  });
  expect(watch(cut, "on", messages({ firstMs: 3_000 })).confirmed).toBe(false);
});

test("one message that a fault missed is noticed, however long the link is silent afterwards", () => {
  expect(watch(cut, "on", heldOnce, messages({}))).toMatchObject(noticed);
  expect(watch(delay, "on", messages({ delayMs: 150 }), messages({}))).toMatchObject(noticed);
});

test("a silent link is not healed while it holds bytes back", () => {
  expect(watch(cut, "off", busy, heldOnce)).toMatchObject(noticed);
});

test("links that never speak at the same time show the end of a delay, but only if it ended", () => {
  const later = { firstMs: 700, everyMs: 1_500 };
  expect(watch(delay, "off", rare, messages(later)).confirmed).toBe(true);
  expect(watch(delay, "off", busy, messages({ ...later, delayMs: 150 }))).toMatchObject(noticed);
});

test("bytes that ended with their connection are not late", () => {
  const lossy: Traffic = (atMs) => ({ offeredBytes: 9_000 + atMs, deliveredBytes: atMs, waitingBytes: 0 });
  expect(watch(delay, "off", lossy, lossy).confirmed).toBe(true);
  expect(watch(delay, "on", lossy, lossy)).toMatchObject(noticed);
});

test("a link that stays below a limit is unused, and one that exceeds it is noticed", () => {
  expect(watch(limit, "on", cutShort, rare)).toMatchObject(unused(true, "n1>n3"));
  expect(watch(limit, "off", busy, rare)).toMatchObject(unused(true, "n1>n3"));
  expect(watch(narrow, "on", rare, rare)).toMatchObject(unused(false, "n1>n2", "n1>n3"));
  expect(watch(limit, "on", cutShort, busy)).toMatchObject(noticed);
  expect(watch(narrow, "on", rare, busy)).toMatchObject(noticed);
});

test("a connection for each request is not the work of a limit, but lost bytes are", () => {
  expect(watch(limit, "on", oneForEachRequest)).toMatchObject(unused(false, "n1>n2", "n1>n3"));
  expect(watch(limit, "off", oneForEachRequest).confirmed).toBe(true);
  expect(watch(limit, "off", busy, cutShort)).toMatchObject(noticed);
});

test("a heal is confirmed even if the links could not be read before it", () => {
  const confirmation = confirmFlowing(links, { ...sampleOf([], 0), links: new Map() });
  expect([100, 200].map((atMs) => confirmation.evaluate(sampleOf([busy, busy], atMs)).confirmed)).toEqual([
    false,
    true,
  ]);
});

test("a link that always holds bytes but is read too rarely needs another link's proof of the delay", () => {
  const delayed = messages({ everyMs: 10, delayMs: 150 });
  const readRarely =
    (traffic: Traffic): Traffic =>
    (atMs) => ({ ...traffic(10 * atMs), read: { startedMs: 10 * atMs, endedMs: 10 * atMs } });
  expect(watch(delay, "on", delayed, readRarely(delayed))).toMatchObject(unused(true, "n1>n3"));
  expect(watch(delay, "on", delayed, readRarely(busy))).toMatchObject(noticed);
  expect(watch(delay, "on", readRarely(delayed), readRarely(delayed))).toMatchObject(noticed);
});

test("a delayed link that exceeds its byte limit is noticed, even if it falls silent afterwards", () => {
  const limited = delayLinks({
    shape: { latencyMs: 150, jitterMs: 0 },
    links,
    limited: { limitBytes: 100, links: links.slice(1) },
  });
  const delayed = messages({ everyMs: 10, delayMs: 150 });
  const burst: Traffic = (atMs) => ({
    ...delayed(Math.min(atMs, 1_000)),
    waitingBytes: 0,
    certainty: "conservation-bound",
  });
  expect(watch(limited, "on", delayed)).toMatchObject(unused(true, "n1>n3"));
  expect(watch(limited, "on", delayed, burst)).toMatchObject(noticed);
});
