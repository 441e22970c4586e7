// The engine for version numbers judges every order of the writes. A level must hold exactly if it
// holds for one of them.
import { expect, test } from "vitest";
import { createRandom, type Random } from "../../../../common/index.js";
import { TransactionHistoryBuilder } from "../../history/builder.js";
import type { MicroOperation } from "../../../../history/index.js";
import type { TransactionHistory } from "../../history/transaction-history.js";
import { cases } from "../../../../test/testing/cases.js";
import { Budget } from "../../../../checker/common/budget.js";
import { isGuarantee, isolationLevels, implies, type IsolationLevel } from "../../../../checker/common/isolation.js";
import { factsOf, lastValueOf, type Facts } from "../common/facts.js";
import { flawRules } from "../common/flaws.js";
import { versionEngine } from "../versions/engine.js";
import { versionsOf } from "../versions/versions.js";
import { accessesOf, versionNumberOf } from "./accesses.js";
import { registerEngine } from "./engine.js";

/** Reads of any write, with sessions, all outcomes and a few version numbers. */
function arbitrary(random: Random): TransactionHistory {
  const builder = new TransactionHistoryBuilder({ model: "rw-register" });
  const writers = [0, 1, 2].map(() => [0, 1, 2, 3, 4, 5].filter(() => random.chance(0.35)).slice(-3));
  const numberedShare = random.pick([0, 0, 0.5]);
  const returns: number[] = [];
  for (let index = 0; index < 6; index++) {
    const free = returns.findIndex((time) => time <= index && random.chance(0.7));
    const process = free < 0 ? returns.length : free;
    const outcome = random.chance(0.9) ? "ok" : random.pick(["info", "fail"] as const);
    returns[process] = outcome === "info" ? Infinity : index + random.integer(0, 4);
    builder.complete(builder.call(process, index), outcome, returns[process]);
    for (const [key, all] of writers.entries()) {
      const sources = all.filter((writer) => writer < index || (writer > index && random.chance(0.2)));
      if (random.chance(0.35)) builder.step(["r", key, random.pick([null, ...sources, ...sources])]);
      if (!all.includes(index)) continue;
      builder.step(random.chance(numberedShare) ? ["w", key, index, random.integer(1, 3)] : ["w", key, index]);
      if (random.chance(0.1)) builder.step(["r", key, index]);
    }
  }
  return builder.finish("nanoseconds");
}

/** Each key has two writers with a reader each. Readers also see other writers, but no order is forced. */
function puzzle(random: Random): TransactionHistory {
  const builder = new TransactionHistoryBuilder();
  const writers = Array.from({ length: 2 * random.integer(3, 7) }, (_, writer) => writer);
  const transactions = writers.flatMap((own): MicroOperation[][] => {
    const seen = writers.filter((other) => other >> 1 !== own >> 1 && random.chance(4.5 / writers.length));
    return [
      [
        ["w", own >> 1, own],
        ["w", `mark ${own}`, 1],
      ],
      [["r", own >> 1, own], ...seen.map((other) => ["r", `mark ${other}`, 1] as const)],
    ];
  });
  for (const [process, steps] of transactions.entries()) {
    builder.complete(builder.call(process, 0), "ok", 1);
    for (const step of steps) builder.step(step);
  }
  return builder.finish("nanoseconds");
}

/** The orders of a key's writes that respect their version numbers. */
function ordersOf(facts: Facts, writes: readonly number[]): number[][] {
  if (writes.length === 0) return [[]];
  return writes
    .filter((first) => !writes.some((other) => versionNumberOf(facts, other) < versionNumberOf(facts, first)))
    .flatMap((first) =>
      ordersOf(
        facts,
        writes.filter((other) => other !== first),
      ).map((rest) => [first, ...rest]),
    );
}

function judgeOf(facts: Facts, writes: readonly number[]): (level: IsolationLevel) => boolean {
  const version = new Float64Array(facts.history.valueCount);
  for (const [at, write] of writes.entries()) version[lastValueOf(facts.history, write)] = at;
  const versions = versionsOf({ ...facts, history: { ...facts.history, version } });
  const engine = versions && versionEngine(versions);
  return (level) => engine?.(level, new Budget()).holds === true;
}

test.each([
  ["arbitrary histories", arbitrary, cases(1000), isolationLevels.filter((level) => !isGuarantee(level))],
  ["histories without a forced order", puzzle, cases(400), ["serializable", "snapshot-isolation"]],
] as const)("on %s, the engine agrees with a search through all orders", (_, generate, count, levels) => {
  const answers = new Set<string>();
  for (let seed = 0; seed < count; seed++) {
    const facts = factsOf(generate(createRandom(seed)));
    const writes = [...accessesOf(facts).writes];
    let orders: number[][] = [[]];
    for (const ofKey of Map.groupBy(writes, (write) => facts.history.key[write]).values())
      orders = ordersOf(facts, ofKey).flatMap((more) => orders.map((order) => [...order, ...more]));
    const judges = orders.map((order) => judgeOf(facts, order));
    const engine = registerEngine(facts);
    for (const level of levels) {
      if (facts.flaws.some(({ name }) => flawRules[name].breaks.some((broken) => implies(level, broken)))) continue;
      const where = `seed ${seed}, ${level}`;
      const answer = engine(level, new Budget());
      answers.add(`${level} ${answer.holds}`);
      expect(answer.holds, where).toBe(judges.some((holds) => holds(level)));
      if (answer.holds === false) expect(answer.cycles(), where).toHaveLength(1);
      if (answer.holds !== true || answer.order === null) continue;
      const commitOf = (write: number): number => answer.order?.lastIndexOf(facts.transactionOf[write] ?? 0) ?? 0;
      expect(
        judgeOf(
          facts,
          writes.toSorted((one, other) => commitOf(one) - commitOf(other)),
        )(level),
        where,
      ).toBe(true);
    }
  }
  expect([...answers]).toEqual(expect.arrayContaining(["serializable true", "serializable false"]));
});
