// Held threads expose the planted races, and do not accuse the correct servers. It needs Go and gcc.
import { expect, test } from "vitest";
import { lenientPlan } from "../testing/minos.js";
import { runServer } from "./programs.js";

test.for([
  ["split-cas", "server.go", "main.compareAndSet.func1"],
  ["shared-buffer", "server.c", "send_answer"],
] as const)("the race %s of %s is found if threads are held at %s", async ([variant, source, name]) => {
  // A violation ends the run, so the length of the fault is only a time-out.
  const hold = { kind: "hold-threads", hold_ms: 25, functions: [name], target: { by: "all" }, for_ms: 60_000 };
  const plan = lenientPlan({ seed: 1, time_limit_ms: 65_000, faults: [{ ...hold, at_ms: 1_000 }] });

  const { code, out, err } = await runServer(source, variant, plan);

  expect([code, out], err).toEqual([1, expect.stringMatching(/VIOLATION/)]);
});

test.for(["server.go", "server.c"])("the correct variant of %s is valid", async (source) => {
  const faults = ["--nemesis", "hold-threads,orderly-stops", "--time-limit", "15s"];

  const { code, out, err } = await runServer(source, "correct", [...faults, ...lenientPlan({ seed: 1 })]);

  expect(code, out + err).toBe(0);
});
