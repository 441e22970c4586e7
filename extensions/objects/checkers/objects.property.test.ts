// Each checker against a search or a plain reading of its definition, on tiny random histories.
import { expect, test } from "vitest";
import { createRandom, type Random } from "../../../common/index.js";
import type { JsonValue, Operation } from "../../../history/index.js";
import { cases } from "../../../test/testing/cases.js";
import type { Checker } from "../../../checker/common/checker.js";
import { faultSpans, type FaultSpan } from "../../../checker/common/faults.js";
import { arrayOrEmpty } from "../../../checker/common/values.js";
import { operation } from "../../../checker/testing/builders.js";
import { endNs } from "../../../checker/checkers/helpers.js";
import { objectModels } from "./index.js";

type Draw = (random: Random) => readonly [name: string, input: JsonValue, output: JsonValue];

const answered = (operations: readonly Operation[], ...names: readonly string[]): Operation[] =>
  operations.filter((one) => one.outcome === "ok" && names.includes(one.function));

/** Times are different whole milliseconds. */
function historyOf(random: Random, draw: Draw): readonly Operation[] {
  const count = random.integer(2, 6);
  return Array.from({ length: count }, (_, index) => {
    const [name, input, output] = draw(random);
    const outcome = random.pick(["ok", "ok", "ok", "ok", "fail", "info"] as const);
    const from = 10 * index;
    const to = 10 * (index + random.pick([0, 0, 1, 3])) + index + 1;
    const more = { outcome, callEvent: from, returnEvent: to };
    return operation(
      index,
      name,
      input,
      outcome === "ok" ? output : null,
      from * 1e6,
      outcome === "info" ? null : to * 1e6,
      more,
    );
  });
}

function compare(
  checker: Checker,
  draw: Draw,
  isCorrect: (all: readonly Operation[]) => boolean,
  initial: JsonValue = null,
) {
  const seen = new Set<boolean>();
  for (let seed = 1; seed <= cases(10_000, 400); seed++) {
    const operations = historyOf(createRandom(seed, checker.name), draw);
    const { valid } = checker.check({ mode: "run", initial, events: [], faults: [], operations });
    expect(valid !== false, `seed ${seed}`).toBe(isCorrect(operations));
    seen.add(valid !== false);
  }
  expect(seen.size).toBe(2);
}

/** Tries every order. Each operation takes effect as early as it can; `next` gives the earliest time of its successor. */
function hasOrder(
  left: readonly Operation[],
  next: (one: Operation, atNs: number, before?: Operation) => number | null,
  fromNs = 0,
  before?: Operation,
): boolean {
  return (
    left.length === 0 ||
    left.some((one, place) => {
      const atNs = Math.max(fromNs, one.callNs);
      const nextNs = atNs > endNs(one) ? null : next(one, atNs, before);
      return nextNs !== null && hasOrder(left.toSpliced(place, 1), next, nextNs, one);
    })
  );
}

test("leases are invalid exactly if no order of holders and of writes explains them", () => {
  const draw: Draw = (random) => {
    const token = random.integer(1, 4);
    if (random.chance(0.5)) return ["lease-acquire", { ttl_ms: 30 }, random.chance(0.8) ? token : null];
    return random.chance(0.4) ? ["lease-release", token, null] : ["fenced-write", token, random.chance(0.8)];
  };
  compare(objectModels.lease.checker, draw, (all) => {
    const grants = answered(all, "lease-acquire").filter(({ output }) => output !== null);
    const writes = answered(all, "fenced-write").filter(({ output }) => output === true);
    const freeAt = (grant: Operation, atNs: number, before?: Operation): number | null => {
      if (Number(before?.output ?? 0) >= Number(grant.output)) return null;
      const releases = all.filter(
        (one) =>
          one.function === "lease-release" &&
          one.input === grant.output &&
          endNs(one) >= grant.callNs &&
          one.outcome !== "fail",
      );
      return Math.max(atNs, Math.min(grant.callNs + 27e6, ...releases.map(({ callNs }) => callNs)));
    };
    return (
      hasOrder(grants, freeAt) &&
      hasOrder(writes, (one, atNs, before) => (Number(before?.input ?? 0) > Number(one.input) ? null : atNs))
    );
  });
});

test("a renewal that succeeds holds the lock from its call, unless a release or a clock fault ends the lease", () => {
  const renewal = { token: 1, ttl_ms: 30 };
  const renewed = [
    operation(0, "lease-acquire", { ttl_ms: 30 }, 1, 0, 1),
    operation(1, "lease-renew", renewal, true, 20e6, 40e6),
  ];
  const judged = (operations: readonly Operation[], faults: readonly FaultSpan[] = []) =>
    objectModels.lease.checker.check({ mode: "run", initial: null, events: [], faults, operations }).violations?.[0]
      ?.class;
  const grantAt = (ms: number) => operation(3, "lease-acquire", { ttl_ms: 30 }, 2, 41e6, ms * 1e6);
  const refusalAt = (ms: number) => operation(3, "lease-renew", renewal, false, 41e6, ms * 1e6);
  expect([judged([...renewed, grantAt(46)]), judged([...renewed, refusalAt(46)])]).toEqual([
    "lease ended early",
    "lease ended early",
  ]);
  const unsure = renewed.map((one) => (one.index === 1 ? { ...one, outcome: "info" as const } : one));
  expect([
    judged([...renewed, grantAt(48)]),
    judged([...renewed, refusalAt(48)]),
    judged([...unsure, grantAt(46)]),
    judged([...renewed, operation(2, "lease-release", 1, null, 41e6, 42e6), grantAt(46)]),
    judged([...renewed, grantAt(46)], [{ kind: "clock-jump", requested: 30e6 } as FaultSpan]),
  ]).toEqual(Array.from({ length: 5 }, () => undefined));
});

test("a clock fault permits a lease that ends early, but no token that falls", () => {
  const judged = (kind: string, ...tokens: number[]) => {
    const operations = tokens.map((token, at) =>
      operation(at, "lease-acquire", { ttl_ms: 30 }, token, 2 * at, 2 * at + 1),
    );
    const run = { mode: "run", initial: null, events: [], faults: [{ kind } as FaultSpan], operations } as const;
    return objectModels.lease.checker.check(run).violations?.[0]?.class;
  };
  expect([judged("kill", 1, 2), judged("clock-jump", 1, 2), judged("clock-jump", 2, 1)]).toEqual([
    "lock held twice",
    undefined,
    "token not rising",
  ]);
});

test("a clock fault that the system must tolerate does not permit two holders", () => {
  const operations = [1, 2].map((token) => operation(token, "lease-acquire", { ttl_ms: 30 }, token, token, token + 1));
  const stages = ["requested", "confirmed-on"] as const;
  const judged = (tolerated: boolean) => {
    const fault = {
      type: "fault",
      fault: 0,
      kind: "clock-rate",
      spec: { kind: "clock-rate" },
      targets: ["n1"],
      time: 0,
    } as const;
    const faults = faultSpans(
      stages.map((stage) => ({ ...fault, stage, evidence: { nodes: { n1: { clock_is_tolerated: tolerated } } } })),
    );
    return objectModels.lease.checker.check({ mode: "run", initial: null, events: [], faults, operations }).violations;
  };
  expect([judged(true), judged(false)]).toMatchObject([[{ class: "lock held twice" }], []]);
});

test("a clock fault does not permit two holders before it", () => {
  const operations = [1, 2].map((token) => operation(token, "lease-acquire", { ttl_ms: 30 }, token, token, token + 1));
  const faults = [{ kind: "clock-jump", requested: 10 } as FaultSpan];
  const { violations } = objectModels.lease.checker.check({
    mode: "run",
    initial: null,
    events: [],
    faults,
    operations,
  });
  expect(violations?.[0]?.class).toBe("lock held twice");
});

test("a valid result counts the banks in which no read shows a transfer", () => {
  const operations = [
    operation(0, "transfer", { from: 0, to: 1, amount: 1 }, true, 0, 1),
    operation(1, "balances", { accounts: 2, opening: 5 }, [4, 6], 2, 3),
    { ...operation(2, "transfer", { from: 0, to: 1, amount: 1 }, true, 4, 5), key: "unread" },
  ];
  const result = objectModels.bank.checker.check({ mode: "run", initial: null, events: [], faults: [], operations });
  expect(result).toMatchObject({ valid: true, warnings: [expect.stringContaining("in 1 of 2 banks")] });
});

test("two holders at once are reported also after the tokens have fallen", () => {
  // Only the last two leases overlap.
  const operations = [
    operation(0, "lease-acquire", { ttl_ms: 30 }, 9, 0, 1),
    operation(1, "lease-acquire", { ttl_ms: 30 }, 1, 100e6, 101e6),
    operation(2, "lease-acquire", { ttl_ms: 30 }, 2, 102e6, 103e6),
  ];
  const run = { mode: "run", initial: null, events: [], faults: [], operations } as const;
  const classes = objectModels.lease.checker.check(run).violations?.map((one) => one.class);
  expect(classes).toEqual(["lock held twice", "token not rising", "token not rising"]);
});

test("a read of a bank is a violation exactly if no transfers lead to it", () => {
  const reached = new Set(["1,1,1"]);
  for (const state of reached)
    for (const [from, to] of [
      [0, 1],
      [1, 2],
      [2, 0],
    ]) {
      const next = state.split(",").map((balance, at) => Number(balance) + Number(at === to) - Number(at === from));
      if (!next.includes(-1)) reached.add(next.join());
    }
  const draw: Draw = (random) =>
    random.chance(0.7) ? ["transfer", null, null] : ["get", null, [0, 1, 2].map(() => random.integer(-1, 3))];
  compare(
    objectModels.bank.checker,
    draw,
    (all) => answered(all, "get").every(({ output }) => reached.has(String(output))),
    3,
  );
});

test("set-full reports a violation exactly if the last read lacks an element that was known before it", () => {
  const draw: Draw = (random) =>
    random.chance(0.5)
      ? ["add", random.integer(1, 3), null]
      : ["get", null, [1, 2, 3].filter(() => random.chance(0.6))];
  compare(objectModels.setFull.checker, draw, (all) => {
    const last = answered(all, "get").at(-1);
    const known = answered(all, "add", "get").flatMap((one) =>
      endNs(one) < (last?.callNs ?? 0) ? arrayOrEmpty(one.output ?? [one.input]) : [],
    );
    const mayBeLate = (element: JsonValue): boolean =>
      all.findLast((one) => one.function === "get") !== last &&
      all.every(({ output }) => !arrayOrEmpty(output).includes(element));
    return known.every(
      (element) =>
        arrayOrEmpty(last?.output).includes(element) ||
        mayBeLate(element) ||
        all.every(({ input }) => input !== element),
    );
  });
});

test("total-queue reports a violation exactly if a message is foreign, or missing when the queue is empty in the end", () => {
  const draw: Draw = (random) =>
    random.chance(0.5) ? ["enqueue", random.integer(1, 2), null] : ["dequeue", null, random.pick([1, 2, null])];
  const matches = ([put, ...puts]: readonly Operation[], takes: readonly Operation[]): boolean =>
    put === undefined ||
    takes.some(({ output }, at) => (output ?? put.input) === put.input && matches(puts, takes.toSpliced(at, 1)));
  compare(objectModels.totalQueue.checker, draw, (all) => {
    const dequeues = all.filter((one) => one.function === "dequeue");
    const takes = dequeues.filter(({ outcome, output }) => outcome === "info" || output !== null);
    const areSent = answered(all, "dequeue").every(({ output }) => all.some(({ input }) => input === output));
    const last = dequeues.at(-1);
    const emptyNs = last?.outcome === "ok" && last.output === null ? last.callNs : -Infinity;
    return (
      areSent &&
      matches(
        answered(all, "enqueue").filter((one) => endNs(one) < emptyNs),
        takes,
      )
    );
  });
});

test("ids are invalid exactly if two are equal", () => {
  const differ = (all: readonly Operation[]) =>
    answered(all, "generate").every((one) => all.every((other) => other === one || other.output !== one.output));
  compare(objectModels.uniqueIds.checker, (random) => ["generate", null, random.integer(1, 9)], differ);
});
