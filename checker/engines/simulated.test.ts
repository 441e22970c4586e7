// Histories as runs make them: a simulated register under many clients, indeterminate outcomes that take
// effect late or never, long stalls and values that go round; correct, or with one deliberate bug.
import { describe, expect, test } from "vitest";
import { operationsOf, type HistoryEvent, type Operation } from "../../history/index.js";
import { checkLinearizability } from "../linearizability/linearizability.js";
import { simulateRegister, type RegisterBug, type SimulatedRegisterOptions } from "../testing/simulated-register.js";
import type { ViolationClass } from "../common/verdict.js";
import { cases, isNightly } from "../../test/testing/cases.js";

function judge(options: SimulatedRegisterOptions) {
  const events = simulateRegister(options);
  return checkLinearizability(operationsOf(events), "cas-register", {
    initial: null,
    // This leaves out the details of an explanation, which cost more than the check.
    explainMs: 300,
    attemptsOf: (operation) => attempts(events, operation),
  });
}

function attempts(events: readonly HistoryEvent[], { returnEvent }: Operation): number | null {
  const event = returnEvent === null ? undefined : events[returnEvent];
  return event !== undefined && "attempts" in event ? (event.attempts ?? null) : null;
}

describe("a correct register", () => {
  const loads: readonly (readonly [string, Omit<SimulatedRegisterOptions, "seed">])[] = [
    [
      "16 clients, 10 keys, 1,000 operations a key, 3 % unknown",
      { clients: 16, keys: 10, operations: 10_000, unknownShare: 0.03 },
    ],
    [
      "20 clients, 8 keys, 2,000 operations a key, 5 % unknown",
      { clients: 20, keys: 8, operations: 16_000, unknownShare: 0.05 },
    ],
    [
      "10 clients, 20 keys, 300 operations a key, 1 % unknown",
      { clients: 10, keys: 20, operations: 6_000, unknownShare: 0.01 },
    ],
    [
      "answers that report only success, values A→B→C→A",
      { clients: 16, keys: 8, operations: 8_000, unknownShare: 0.05, reportsValues: false, domain: 3 },
    ],
    ["every client on one key", { clients: 12, keys: 1, operations: 1_000, unknownShare: 0.03 }],
    ["one operation in five stalls", { clients: 16, keys: 8, operations: 6_000, unknownShare: 0.03, stallShare: 0.2 }],
  ];
  test.each(loads)("%s: valid", (_, options) => {
    for (const seed of isNightly ? [1, 2] : [1]) {
      const result = judge({ ...options, seed });
      expect(result.unknown).toEqual([]);
      expect(result.valid).toBe(true);
    }
  });

  test("the general search agrees on shorter runs", () => {
    for (let seed = 10; seed < 20; seed++) {
      const events = simulateRegister({
        seed,
        clients: 5,
        keys: 3,
        operations: 300,
        unknownShare: 0.02,
        reportsValues: seed % 2 === 0,
      });
      const options = { initial: null, engine: "wing-gong", budget: { timeMs: 10_000 } } as const;
      expect(checkLinearizability(operationsOf(events), "cas-register", options).valid).toBe(true);
    }
  });
});

describe("a deliberate bug", () => {
  const bugs: readonly (readonly [RegisterBug, ViolationClass])[] = [
    ["stale-reads", "stale read"],
    ["lost-writes", "lost write"],
    ["applied-twice", "resurrected write"],
  ];
  test.each(isNightly ? bugs : bugs.slice(0, 1))("%s are found in every seed, most of them as: %s", (bug, expected) => {
    const classes = new Map<ViolationClass, number>();
    for (let seed = 1; seed <= cases(10); seed++) {
      const result = judge({ seed, clients: 12, keys: 8, operations: 4_000, unknownShare: 0.02, bug });
      expect(result.valid).toBe(false);
      expect(result.violations.map((violation) => violation.class)).toContain(expected);
      for (const violation of result.violations) {
        classes.set(violation.class, (classes.get(violation.class) ?? 0) + 1);
        expect(violation.certificate).toMatchObject({ minimal: true, verified: true });
      }
    }
    const total = [...classes.values()].reduce((sum, count) => sum + count, 0);
    expect(classes.get(expected) ?? 0).toBeGreaterThan(total / 2);
  });
});
