// Tests which rule counters confirm packet loss. The executor's cases cover real counters.
import { expect, test } from "vitest";
import { linkName, nodeName, type PacketCounts } from "../../cluster/index.js";
import { confirmPacketsDropped } from "./packet-loss.js";
import type { Sample } from "./observe.js";

const link = { from: nodeName("n1"), to: nodeName("n2") };

const sampleOf = (...counts: readonly PacketCounts[]): Sample => ({
  startedMs: 0,
  endedMs: 1,
  processes: new Map(),
  ready: new Map(),
  links: new Map(),
  attempts: new Map(),
  packets: new Map(counts.map((one) => [linkName(one.link), one])),
  failures: [],
});
const see = (droppedPackets: number, percent = 30) =>
  confirmPacketsDropped([link], percent).evaluate(sampleOf({ link, offeredPackets: 90, droppedPackets }));

test("dropped packets confirm the fault, and the evidence counts them", () => {
  expect(see(30)).toMatchObject({
    confirmed: true,
    evidence: { links: { "n1>n2": { extra: { dropped_packets: 30, of_packets: 90 } } } },
  });
  expect(see(90, 100).confirmed).toBe(true);
});

test("a link that dropped no packet, or wrongly dropped all, is not confirmed", () => {
  expect(see(0).confirmed).toBe(false);
  expect(see(90).confirmed).toBe(false);
});

test("a link without a rule is not confirmed", () => {
  expect(confirmPacketsDropped([link], 30).evaluate(sampleOf()).confirmed).toBe(false);
});
