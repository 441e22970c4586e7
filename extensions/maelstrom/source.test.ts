import { expect, test } from "vitest";
import { programSource } from "./source.js";

test("the advice for real time gives a program for one node no more nodes", () => {
  const adviceFor = (nodes: number) =>
    programSource({ program: "node.js" })?.watchdog?.advice({ workload: { name: "kafka", options: {} }, nodes });
  expect(adviceFor(1)).toMatch(/--program node\.js --nodes 1$/);
  expect(adviceFor(3)).toMatch(/--program node\.js --nemesis rough --time-limit 20$/);
});
