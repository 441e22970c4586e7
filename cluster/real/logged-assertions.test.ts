import { expect, test } from "vitest";
import type { ClusterEvent } from "../cluster.js";
import { nodeName } from "../names.js";
import { LoggedAssertions } from "./logged-assertions.js";

function follow(lastsMs = 0) {
  const events: ClusterEvent[] = [];
  const patterns = { "the hashes match": { line: /hash differs/g, lastsMs } };
  return { events, assertions: new LoggedAssertions(nodeName("n1"), patterns, (event) => events.push(event)) };
}

test("a matching line is a failed assertion that quotes the line", () => {
  const { events, assertions } = follow();

  assertions.see("INFO all is well", 0);
  assertions.see("WARN hash differs at 7", 0);

  const line = '"the hashes match": WARN hash differs at 7';
  expect(events).toEqual([{ type: "assertion", node: "n1", id: "the hashes match", state: "failed", line }]);
});

test("a repeated complaint is reported once for each start of the node", () => {
  const { events, assertions } = follow();

  assertions.see("hash differs at 7", 0);
  assertions.see("hash differs at 8", 0);
  assertions.beginLife();
  assertions.see("hash differs at 9", 0);

  expect(events).toMatchObject([{ line: expect.stringContaining("at 7") }, { line: expect.stringContaining("at 9") }]);
});

test("a check that may fail briefly counts only once its line has come without a pause for that long", () => {
  const { events, assertions } = follow(2_000);

  for (const atMs of [0, 900, 1_800, 4_000, 4_900, 5_800]) assertions.see("hash differs", atMs);
  expect(events).toEqual([]);

  assertions.see("hash differs", 6_000);
  expect(events).toHaveLength(1);
});
