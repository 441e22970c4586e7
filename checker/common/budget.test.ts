// Each of the three budgets stops the engines' loops, and gives unknown with its name.
import { getHeapStatistics, type HeapInfo } from "node:v8";
import { describe, expect, test, vi } from "vitest";
import { createRandom } from "../../common/index.js";
import { type Operation } from "../../history/index.js";
import { tickAtEachClockRead } from "../../test/testing/clock.js";
import { heapInUse } from "../../history/index.js";
import { Budget, BudgetExhausted, heapLimitFor } from "./budget.js";
import { checkLinearizability } from "../linearizability/linearizability.js";
import { get, operations, put } from "../testing/builders.js";

/** Concurrent writes of distinct values, and an impossible read at the very end. */
function hard(count: number): Operation[] {
  const random = createRandom(7);
  const makers = Array.from({ length: count }, (_, at) => put(at % 7, at, 10_000 + random.integer(0, 100)));
  return operations(...makers, get(1, 20_000, 20_001), get(2, 20_002, 20_003));
}

describe("a budget", () => {
  const names = (limits: ConstructorParameters<typeof Budget>[0], now: () => number, heap: () => number) => {
    const budget = new Budget(limits, now, heap);
    try {
      for (let turn = 0; turn < 10_000; turn++) budget.spend(1);
    } catch (error) {
      if (error instanceof BudgetExhausted) return error.budget;
      throw error;
    }
    return null;
  };

  test("each limit is named", () => {
    let clock = 0;
    expect(
      names(
        { configurations: 100 },
        () => 0,
        () => 0,
      ),
    ).toBe("configurations");
    expect(
      names(
        { timeMs: 5 },
        () => clock++,
        () => 0,
      ),
    ).toBe("time");
    let heap = 0;
    expect(
      names(
        { memoryMb: 1 },
        () => 0,
        () => {
          heap += 500_000;
          return heap;
        },
      ),
    ).toBe("memory");
    expect(
      names(
        {},
        () => 0,
        () => 0,
      ),
    ).toBeNull();
  });

  test("a part never has more time than the whole has left", () => {
    let clock = 0;
    const whole = new Budget(
      { timeMs: 100 },
      () => clock,
      () => 0,
    );
    clock = 70;
    const part = whole.part({ timeMs: 500 });
    clock = 99;
    expect(() => part.poll()).not.toThrow();
    clock = 101;
    expect(() => part.poll()).toThrow(/more than 30 ms/);
  });
});

describe("an exhausted budget", () => {
  test.each(["configuration-sets", "wing-gong"] as const)("%s says unknown, naming budget and progress", (engine) => {
    const result = checkLinearizability(hard(24), "cas-register", {
      initial: null,
      engine,
      budget: { configurations: 15 },
    });
    expect(result.valid).toBe("unknown");
    expect(result.violations).toEqual([]);
    expect(result.unknown[0]?.code).toBe("budget");
    expect(result.unknown[0]?.message).toMatch(
      /the configurations budget ran out .* of 26 operations, \d+ % of its events searched/,
    );
    expect(result.keys[0]?.valid).toBe("unknown");
  });

  test.each(["configuration-sets", "wing-gong"] as const)("%s stops soon after its time", (engine) => {
    tickAtEachClockRead(1);
    const result = checkLinearizability(hard(40), "cas-register", {
      initial: null,
      engine,
      budget: { timeMs: 6, configurations: 1e9 },
    });
    expect(result.unknown[0]?.message).toMatch(/the time budget ran out/);
    expect(result.keys[0]?.durationMs).toBeLessThan(15);
  });

  test("one hard key does not take the others' verdict away", () => {
    const easy = [get(null, 0, 1), put(1, 2, 3)].map((make, at) => ({ ...make(100 + at), key: "easy" }));
    const result = checkLinearizability([...hard(24), ...easy], "cas-register", {
      initial: null,
      budget: { configurations: 15 },
      engine: "configuration-sets",
    });
    expect(result.keys.map(({ key, valid }) => [key, valid])).toEqual([
      ["k", "unknown"],
      ["easy", true],
    ]);
    expect(result.valid).toBe("unknown");
  });
});

describe("what a budget looks at", () => {
  /** A clock that is advanced by hand, and counters of how often it and the heap were asked. */
  function watched(
    limits: ConstructorParameters<typeof Budget>[0],
    watch: ConstructorParameters<typeof Budget>[0] = {},
  ) {
    const state = { now: 100, heap: 0, clockAsked: 0, heapAsked: 0 };
    const budget = new Budget(
      { ...limits, ...watch },
      () => {
        state.clockAsked += 1;
        return state.now;
      },
      () => {
        state.heapAsked += 1;
        return state.heap;
      },
    );
    return { state, budget };
  }
  const failure = (work: () => void): string => {
    try {
      work();
    } catch (error) {
      if (error instanceof BudgetExhausted) return `${error.name} of ${error.budget}: ${error.message}`;
      throw error;
    }
    return "none";
  };

  test("the clock is asked less and less often while searching goes fast, at least every 1,024 configurations", () => {
    const { state, budget } = watched({});
    const asked = (configurations: number): number => {
      const before = state.clockAsked;
      for (let turn = 0; turn < configurations; turn++) budget.spend(1);
      return state.clockAsked - before;
    };
    // After 1, 3, 7, 15, … configurations, and from then on every 1,024th.
    expect(asked(1)).toBe(1);
    expect(asked(2046)).toBe(10);
    expect(asked(10 * 1024)).toBe(10);
    expect(budget.spent).toBe(1 + 2046 + 10 * 1024);
  });

  test("and at every configuration where one takes longer than 5 ms", () => {
    const { state, budget } = watched({});
    for (let turn = 0; turn < 20; turn++) budget.spend(1);
    const fast = state.clockAsked;
    for (let turn = 0; turn < 40; turn++) {
      state.now += 6;
      budget.spend(1);
    }
    const slow = state.clockAsked - fast;
    expect(slow).toBeGreaterThan(25);
    // Two polls that were 5 ms apart are near enough to each other, 6 ms are not.
    for (const [apart, polls] of [
      [5, 0],
      [6, 1],
    ] as const) {
      const polled = watched({});
      for (let turn = 0; turn < 6; turn++) {
        polled.state.now += apart;
        polled.budget.poll();
      }
      const before = polled.state.clockAsked;
      polled.budget.spend(1);
      expect(polled.state.clockAsked - before).toBe(polls);
    }
  });

  test("the heap is first asked after 512 configurations or 1 ms", () => {
    const many = watched({});
    many.budget.spend(511);
    expect(many.state.heapAsked).toBe(0);
    many.budget.spend(1);
    many.budget.poll();
    expect(many.state.heapAsked).toBeGreaterThan(0);
    const late = watched({});
    late.budget.poll();
    expect(late.state.heapAsked).toBe(0);
    late.state.now += 1;
    late.budget.poll();
    expect(late.state.heapAsked).toBeGreaterThan(0);
  });

  test("the limits are inclusive", () => {
    const count = watched({ configurations: 7 });
    expect(failure(() => count.budget.spend(7))).toBe("none");
    expect(failure(() => count.budget.spend(1))).toBe("BudgetExhausted of configurations: more than 7 configurations");
    const time = watched({ timeMs: 10.4 });
    time.state.now += 10.4;
    expect(failure(() => time.budget.poll())).toBe("none");
    time.state.now += 0.1;
    expect(failure(() => time.budget.poll())).toBe("BudgetExhausted of time: more than 10 ms");
    const memory = watched({ memoryMb: 2 });
    memory.state.now += 1;
    memory.budget.poll();
    memory.state.heap = 2 * 1024 * 1024;
    expect(failure(() => memory.budget.poll())).toBe("none");
    memory.state.heap += 1;
    expect(failure(() => memory.budget.poll())).toBe(
      "BudgetExhausted of memory: more than 2 MiB, or nearly all that the process may have",
    );
  });

  test("a part has no more memory and configurations than the whole, and the heap limit of the whole", () => {
    const { state, budget } = watched({ memoryMb: 4, configurations: 10 });
    const spend = (part: Budget, count: number) => failure(() => part.spend(count));
    expect(spend(budget.part({ configurations: 20 }), 11)).toMatch(/more than 10 configurations/);
    expect(spend(budget.part({ configurations: 3 }), 4)).toMatch(/more than 3 configurations/);
    // What one part visited is not charged to the next, nor to the whole.
    expect(spend(budget.part({}), 10)).toBe("none");
    expect(budget.spent).toBe(0);
    state.now += 1;
    state.heap = 3 * 1024 * 1024;
    // The whole began at no heap: its limit is 4 MiB, whenever a part begins.
    const part = budget.part({ memoryMb: 8 });
    state.now += 1;
    expect(failure(() => part.poll())).toBe("none");
    state.heap = 4 * 1024 * 1024 + 1;
    expect(failure(() => part.poll())).toMatch(/^BudgetExhausted of memory: more than 4 MiB/);
    const tight = budget.part({ memoryMb: 1 });
    state.now += 1;
    expect(failure(() => tight.poll())).toMatch(/more than 1 MiB/);
  });

  test("a watcher gets every configuration once, before the search ends", () => {
    const heard: number[] = [];
    const { budget } = watched({ configurations: 3_000 }, { onVisited: (count) => heard.push(count) });
    for (let turn = 0; turn < 3_000; turn++) budget.spend(1);
    expect(failure(() => budget.spend(1))).toMatch(/configurations/);
    expect(heard.reduce((sum, count) => sum + count, 0)).toBe(3_001);
    expect(Math.min(...heard)).toBeGreaterThan(0);
    const before = heard.length;
    const idle = watched({}, { onVisited: (count) => heard.push(count) });
    idle.budget.poll();
    expect(heard).toHaveLength(before);
  });

  test("progress comes from the engine, and is null until then", () => {
    const { budget } = watched({});
    expect(budget.reached).toBeNull();
    budget.measuredBy(() => 0.25);
    expect(budget.reached).toBe(0.25);
  });
});

describe("the heap", () => {
  // Alive while it is asked, so that what lies outside counts for something.
  const outside = new Uint8Array(64 * 1024 * 1024);
  const nearly = 4 * 1024 * 1024;

  /** A collection of garbage may come just before the answer or just after it, so both sides are read. */
  function missOf(answer: () => number, expected: (heap: HeapInfo) => number): number {
    const before = getHeapStatistics();
    const given = answer();
    const after = getHeapStatistics();
    return Math.min(Math.abs(given - expected(before)), Math.abs(given - expected(after)));
  }

  test("in use holds objects as well as what lies outside, such as typed arrays", () => {
    expect(getHeapStatistics().external_memory).toBeGreaterThanOrEqual(outside.length);
    expect(missOf(heapInUse, (heap) => heap.used_heap_size + heap.external_memory)).toBeLessThan(nearly);
  });

  test("may grow by what is allowed, and never so far that the process would die of it", () => {
    expect(heapLimitFor(3, 1000)).toBe(1000 + 3 * 1024 * 1024);
    const greatest = (): number => heapLimitFor(1e9, 0);
    expect(missOf(greatest, (heap) => 0.8 * heap.heap_size_limit + heap.external_memory)).toBeLessThan(nearly);
    expect(outside.length).toBeGreaterThan(0);
  });

  test("ends with its old generation, however large the young one is", () => {
    vi.stubEnv("NODE_OPTIONS", "--max-old-space-size=10");
    const greatest = (): number => heapLimitFor(1e9, 0);
    const miss = missOf(greatest, (heap) => 8 * 1024 * 1024 + heap.external_memory);
    vi.unstubAllEnvs();
    expect(miss).toBeLessThan(nearly);
  });
});
