import { expect, test } from "vitest";
import { nodeName } from "../../cluster/index.js";
import type { ClientCounts } from "./client-control.js";
import { confirmBroken } from "./connections.js";
import type { Sample } from "./observe.js";

const n1 = nodeName("n1");
const sampleOf = (counts: Partial<ClientCounts>) =>
  ({
    clients: new Map([[n1, { broken: 0, relayed: 0, bypassed: 0, relayProblem: null, ...counts }]]),
  }) as unknown as Sample;
const seen = (counts: Partial<ClientCounts>) => confirmBroken([n1], sampleOf({})).evaluate(sampleOf(counts));

test("a break counts only if most operations go through their relay", () => {
  expect(seen({ broken: 1, relayed: 5 }).confirmed).toBe(true);
  expect(seen({ broken: 1, relayed: 5, bypassed: 30 })).toMatchObject({
    isFinal: true,
    evidence: { no_effect: { cause: "relay-bypassed" } },
  });
});

test("a fault does not count while nothing succeeds through a relay, but one that merely breaks nothing is unconfirmed", () => {
  expect(seen({})).toMatchObject({ confirmed: false, evidence: { no_effect: { cause: "relay-bypassed" } } });
  expect(seen({ relayed: 5 }).evidence).not.toHaveProperty("no_effect");
});
