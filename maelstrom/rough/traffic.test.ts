import { expect, test } from "vitest";
import { nodeName } from "../../cluster/index.js";
import { Traffic } from "./traffic.js";

const n0 = nodeName("n0");
const n1 = nodeName("n1");

test("only the latest messages decide who sends most", () => {
  const traffic = new Traffic(2);
  for (let count = 0; count < 110; count += 1) traffic.see(count < 100 ? n0 : n1, "lin-kv", "read", 0);
  expect([[n0, n1], [n0], []].map((nodes) => traffic.busiestOf(nodes))).toEqual([n1, n0, null]);
});

test("each node has its own silence for each type, and a pause does not count", () => {
  const traffic = new Traffic(2);
  const seen: string[] = [];
  traffic.see(n0, n1, "ask", 0);
  traffic.listener = ({ place, quietMs }) => seen.push(`${place} after ${quietMs}`);
  traffic.see(n0, n1, "tell", 1e6);
  traffic.see(n1, n0, "ask", 2e6);
  traffic.skip(n0, 100e6);
  traffic.see(n0, n1, "ask", 105e6);
  expect(seen).toEqual(["2 after Infinity", "1 after Infinity", "1 after 5"]);
});
