// Every sentence is true. `extensions/objects/testing/true-claims.ts` checks each claim independently, on
// histories of faulty systems with many unknown operations. A failure prints its seed.
//   MINOS_HISTORIES=10000 npx vitest run objects/models/truth    more of them
import { expect, test } from "vitest";
import { linearizable } from "../../../checker/built-in.js";
import { createRandom } from "../../../common/index.js";
import { operationsOf } from "../../../history/index.js";
import { judge } from "../../../checker/judge.js";
import { faultyHistory, faultyModels } from "../../../checker/testing/faulty-history.js";
import { untruthOf } from "../testing/true-claims.js";
import { cases } from "../../../test/testing/cases.js";

const histories = Number(process.env["MINOS_HISTORIES"] ?? cases(3_000));

test(`no sentence about ${histories} histories is false`, () => {
  const sentences = new Map<string, number>();
  const claims = new Set<string>();
  for (let seed = 0; seed < histories; seed++) {
    const { model, initial, clock, events } = faultyHistory(
      createRandom(seed),
      faultyModels[seed % faultyModels.length],
    );
    const operations = operationsOf(events);
    const { violations } = judge({
      mode: "history",
      events,
      checker: linearizable(model),
      initial,
      clock,
      corruptions: { count: 0 },
    });
    const attemptsOf = ({ returnEvent }: { readonly returnEvent: number | null }): number | null => {
      const event = events[returnEvent ?? -1];
      return event !== undefined && "attempts" in event ? (event.attempts ?? null) : null;
    };
    for (const violation of violations) {
      const untruth = untruthOf(violation, { model, initial, clock, operations, attemptsOf });
      if (untruth !== null) {
        const rows = operations.map((one) =>
          JSON.stringify([
            one.index,
            one.key,
            one.function,
            one.input,
            one.outcome,
            one.output,
            one.callNs,
            one.returnNs,
          ]),
        );
        throw new Error(
          `seed ${seed}, ${model}, initially ${JSON.stringify(initial)}: ${untruth}\n${violation.class}: ${violation.message}\n${rows.join("\n")}`,
        );
      }
      sentences.set(model, (sentences.get(model) ?? 0) + 1);
      for (const { says } of violation.claims ?? []) claims.add(says);
    }
  }
  expect([...sentences.keys()].toSorted()).toEqual([...faultyModels].toSorted());
});
