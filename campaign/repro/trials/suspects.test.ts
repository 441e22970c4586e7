// Which faults of a repeat are aimed at the suspects of a violation that fits trial 1.
import { expect, test } from "vitest";
import type { Violation } from "../../../checker/index.js";
import type { InjectedFault } from "../injected-faults.js";
import { aimedAtSuspects } from "./suspects.js";

const requests = ["COMMIT"];
const functions = ["main.get"];
const window = { trials: [{ trial: 1 }], requests, functions } as unknown as Violation["window"];
const holds = { kind: "hold-threads", hold_ms: 20, trial: 1 };

test.each([
  ["a fault of requests gets the suspected requests", { kind: "lost-answers", of: "services", trial: 1 }, { requests }],
  ["a fault of threads gets the suspected functions", holds, { functions }],
  ["a fault keeps the functions that it names", { ...holds, functions: ["main.put"] }, {}],
  ["a fault of another trial stays as it is", { ...holds, trial: 0 }, {}],
])("%s", (_, fault, added) => {
  expect(aimedAtSuspects({ fault } as unknown as InjectedFault, window).fault).toEqual({ ...fault, ...added });
});

test("a fault of requests aims at the site of a loss too, although it has broken no request of the lost id", () => {
  const fault = { kind: "closed-connections", of: "services", trial: 1, requests: ["COMMIT"] };
  const atSite = { fromNs: 0, likelyNs: 0, toNs: 1, requestOfSite: "SELECT mail FROM orders" };

  const aimed = aimedAtSuspects({ fault } as unknown as InjectedFault, atSite);

  expect(aimed.fault).toEqual({ ...fault, requests: ["COMMIT", "SELECT mail FROM orders"] });
});
