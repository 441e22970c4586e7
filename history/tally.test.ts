// Shows how reasons are counted: what differs in numbers alone is one reason, and none is left out.
import { expect, test } from "vitest";
import { ReasonTally } from "./tally.js";

function rowsOf(reasons: readonly string[]) {
  const tally = new ReasonTally();
  for (const reason of reasons) tally.add(reason);
  return tally.rows;
}

test("reasons are counted, the most frequent first; ports, ids and white space make no new one", () => {
  expect(
    rowsOf([
      "connect ECONNREFUSED 127.0.0.1:4001",
      "connect ECONNREFUSED 127.0.0.1:4002",
      "closed\n  connection",
      "closed connection",
      "closed connection",
      "request 3fa9bd2e was lost after 5 s",
      "request 77aa1200 was lost after 5 s",
      "EPERM 1008",
    ]),
  ).toEqual([
    { reason: "closed connection", count: 3 },
    { reason: "connect ECONNREFUSED 127.0.0.1:…", count: 2 },
    { reason: "request … was lost after 5 s", count: 2 },
    { reason: "EPERM 1008", count: 1 },
  ]);
});

test("the summary has the latest reason, the most frequent ones and the number of others", () => {
  const tally = new ReasonTally();
  expect(tally.text()).toBe("");
  for (const reason of ["a", "c", "a", "d", "a", "b", "b"]) tally.add(reason);
  expect(tally.text()).toBe("b (2 times), a (3 times) and 2 other reasons");
  expect(tally.text(3)).toBe("b (2 times), a (3 times), c (once) and 1 other reason");
});

test("many distinct reasons use bounded memory, and all are counted", () => {
  const rows = rowsOf(Array.from({ length: 120 }, (_, at) => "x".repeat(at + 1)));
  expect(rows).toHaveLength(51);
  expect(rows[0]).toEqual({ reason: "other reasons", count: 70 });
});
