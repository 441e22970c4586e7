// Small simulated stores that each keep one session guarantee. None may be accused of breaking its own guarantee, and
// each must be caught breaking causal consistency.
import { expect, test } from "vitest";
import { createRandom, type Random } from "../../../common/index.js";
import type { HistoryEvent, Operation } from "../../../history/index.js";
import { cases } from "../../../test/testing/cases.js";
import { guaranteeNames, type GuaranteeName } from "../../../checker/common/isolation.js";
import { register } from "../../../checker/models/index.js";
import { operation } from "../../../checker/testing/builders.js";
import { checkWeaker } from "./check-weaker.js";

interface Write {
  readonly key: string;
  readonly value: number;
  /** The writes that a replica must apply first. */
  readonly after: readonly Write[];
}

interface Session {
  /** The writes that its replica has applied, in that order. */
  readonly applied: Write[];
  readonly written: Write[];
  readonly read: Write[];
}

function apply(session: Session, write: Write): void {
  if (session.applied.includes(write)) return;
  for (const earlier of write.after) apply(session, earlier);
  session.applied.push(write);
}

/** A store that need not keep monotonic reads may answer from a cache, or with nothing, as far as its guarantee allows. */
function answer(session: Session, key: string, guarantee: GuaranteeName, random: Random): Write | undefined {
  const current = session.applied.findLast((write) => write.key === key);
  if (guarantee === "monotonic-reads" || current === undefined || random.chance(0.7)) return current;

  if (guarantee === "read-your-writes") return session.written.findLast((write) => write.key === key);
  return session.read.includes(current) ? session.read.find((write) => write.key === key) : current;
}

function historyOf(guarantee: GuaranteeName, random: Random): readonly Operation[] {
  const sessions = Array.from({ length: 3 }, (): Session => ({ applied: [], written: [], read: [] }));
  const writes: Write[] = [];

  return Array.from({ length: 60 }, (_, index) => {
    const session = random.pick(sessions);
    const key = random.pick(["x", "y", "z"]);
    const about = { process: sessions.indexOf(session), key };
    if (writes.length > 0) apply(session, random.pick(writes));

    if (random.chance(0.6)) {
      const shown = answer(session, key, guarantee, random);
      if (shown !== undefined) session.read.push(shown);
      return operation(index, "get", null, shown?.value ?? null, 2 * index, 2 * index + 1, about);
    }

    const followsWrites = guarantee === "monotonic-writes" ? session.written : [];
    const write = {
      key,
      value: index,
      after: [...(guarantee === "writes-follow-reads" ? session.read : followsWrites)],
    };
    writes.push(write);
    session.written.push(write);
    if (guarantee === "read-your-writes") apply(session, write);
    return operation(index, "put", index, null, 2 * index, 2 * index + 1, about);
  });
}

test.each(guaranteeNames)("a store that keeps only %s is not accused of breaking it", (guarantee) => {
  let notCausal = 0;
  for (let seed = 0; seed < cases(1_000, 10); seed++) {
    const operations = historyOf(guarantee, createRandom(seed));
    const events = operations.flatMap(() => [{ phase: "load" }, {}]) as HistoryEvent[];
    const input = { operations, events, others: [], initial: null };

    expect(checkWeaker(input, register, guarantee).valid, `seed ${seed}`).not.toBe(false);
    if (checkWeaker(input, register, "causal", true).valid === false) notCausal += 1;
  }
  expect(notCausal).toBeGreaterThan(0);
});
