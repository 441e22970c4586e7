// How the faults of a shrunk plan are worded as steps.
import { expect, test } from "vitest";
import { builtInKinds } from "../../nemesis/index.js";
import type { InjectedFault } from "./injected-faults.js";
import { describeSteps } from "./steps.js";
import type { Candidate } from "./trials/candidate.js";

function injectedAt(startMs: number, kind: "pause" | "kill", target: unknown): InjectedFault {
  const fault = { kind, for_ms: 700, target, trial: 1, sequence: 1 } as InjectedFault["fault"];
  const endNs = (startMs + 700) * 1e6;
  return { index: startMs, fault, targets: ["n1"], startNs: startMs * 1e6, healNs: endNs, endNs };
}

const follower = { by: "name", nodes: ["n1"] };
const injected = [
  injectedAt(0, "pause", { by: "leader" }),
  injectedAt(10, "kill", follower),
  injectedAt(200, "pause", follower),
];
const candidate: Candidate = {
  injected,
  workloads: ["set"],
  keepsTimes: false,
  loopsAll: false,
  ratePerS: 40,
  thresholds: null,
};

test("each step has the words of its fault in the repeat, and says when it begins", () => {
  const told = [
    { kind: "pause", phrase: "paused n2 for 701 ms" },
    { kind: "kill", phrase: "killed n1" },
    { kind: "pause", phrase: "paused n3 for 702 ms" },
    { kind: "pause", phrase: "paused n2 in the next pass" },
  ];

  expect(describeSteps(candidate, builtInKinds(), told)).toEqual([
    "Minos paused n2 for 701 ms, aiming at the leader.",
    "Minos killed n1, together with step 1.",
    "Minos paused n3 for 702 ms, from 200 ms into step 1.",
  ]);
});

test("without the files of a repeat, a step has the title of its fault", () => {
  expect(describeSteps(candidate, builtInKinds())[1]).toBe('Minos injected "kill", together with step 1.');
});
