import { expect, test } from "vitest";
import { nodeName } from "../../../cluster/index.js";
import { Traffic } from "./traffic.js";

const n0 = nodeName("n0");
const n1 = nodeName("n1");

test("only the latest messages decide who sends most", () => {
  const traffic = new Traffic(2);
  for (let count = 0; count < 110; count += 1) traffic.record(count < 100 ? n0 : n1, "lin-kv", "read", 0);
  expect([[n0, n1], [n0], []].map((nodes) => traffic.busiestOf(nodes))).toEqual([n1, n0, null]);
});

test("each node has its own silence for each type, and a pause does not count", () => {
  const traffic = new Traffic(2);
  const seen: string[] = [];
  traffic.record(n0, n1, "ask", 0);
  traffic.listener = ({ rank, quietMs }) => seen.push(`${rank} after ${quietMs}`);
  traffic.record(n0, n1, "tell", 1e6);
  traffic.record(n1, n0, "ask", 2e6);
  traffic.discountPause(n0, 100e6);
  traffic.record(n0, n1, "ask", 105e6);
  expect(seen).toEqual(["2 after Infinity", "1 after Infinity", "1 after 5"]);
});
