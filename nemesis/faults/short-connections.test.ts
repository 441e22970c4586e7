// Tests which counts of connections and bytes confirm the start and end of short connections.
import { expect, test } from "vitest";
import { nodeNames, type LinkObservation, type NodeName } from "../../cluster/index.js";
import { confirmConnectionsKeepEnding, confirmConnectionsLast } from "./short-connections.js";
import type { Sample } from "./observe.js";

const [n1 = expect.fail("no node"), n2 = expect.fail("no node")] = nodeNames(2);
const link = { from: n1, to: n2 };

function sample(atMs: number, delivered: number, accepted: number): Sample {
  const counts = (from: NodeName, to: NodeName, bytes: number, connections: number): [string, LinkObservation] => [
    `${from}>${to}`,
    {
      link: { from, to },
      offeredBytes: bytes,
      deliveredBytes: bytes,
      openConnections: 1,
      acceptedConnections: connections,
      refusedConnections: null,
    },
  ];
  const links = new Map([counts(n1, n2, delivered, accepted), counts(n2, n1, 0, 1)]);
  return {
    startedMs: atMs,
    endedMs: atMs,
    processes: new Map(),
    ready: new Map(),
    links,
    attempts: new Map(),
    failures: [],
  };
}
const last = (confirmation: ReturnType<typeof confirmConnectionsKeepEnding>, samples: readonly Sample[]): boolean =>
  samples.map((sample) => confirmation.evaluate(sample).confirmed).at(-1) ?? expect.fail("no sample");

test("two new connections that stay within the limit confirm it", () => {
  expect(last(confirmConnectionsKeepEnding([link], 100), [sample(0, 5_000, 1), sample(100, 5_400, 3)])).toBe(true);
});

test("one byte too many, or only one new connection, confirms nothing", () => {
  expect(last(confirmConnectionsKeepEnding([link], 100), [sample(0, 5_000, 1), sample(100, 5_401, 3)])).toBe(false);
  expect(last(confirmConnectionsKeepEnding([link], 100), [sample(0, 5_000, 1), sample(100, 5_000, 2)])).toBe(false);
});

test("a reset lets no byte through", () => {
  expect(last(confirmConnectionsKeepEnding([link], 0), [sample(0, 5_000, 1), sample(100, 5_000, 3)])).toBe(true);
  expect(last(confirmConnectionsKeepEnding([link], 0), [sample(0, 5_000, 1), sample(100, 5_001, 3)])).toBe(false);
});

test("bytes from before the fault restart the measurement", () => {
  const late = [sample(0, 5_000, 1), sample(50, 9_000, 1), sample(100, 9_000, 2), sample(150, 9_100, 3)];
  expect(last(confirmConnectionsKeepEnding([link], 100), late)).toBe(true);
});

test("the end is seen when the same connections carry more than their limit for a while", () => {
  expect(last(confirmConnectionsLast([link], 100), [sample(0, 0, 3), sample(300, 201, 3)])).toBe(true);
  expect(last(confirmConnectionsLast([link], 100), [sample(0, 0, 3), sample(299, 201, 3)])).toBe(false);
  expect(last(confirmConnectionsLast([link], 100), [sample(0, 0, 3), sample(300, 200, 3)])).toBe(false);
  expect(last(confirmConnectionsLast([link], 100), [sample(0, 0, 3), sample(300, 900, 4)])).toBe(false);
});

test("a link without readings confirms nothing", () => {
  const blind: Sample = { ...sample(0, 0, 1), links: new Map() };
  expect(last(confirmConnectionsKeepEnding([link], 0), [blind, blind])).toBe(false);
  expect(last(confirmConnectionsLast([link], 0), [blind, blind])).toBe(false);
});
