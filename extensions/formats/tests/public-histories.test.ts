// Porcupine's recorded histories with known verdicts: 52 Jepsen logs of etcd and four key-value histories.
// They are not part of the repository, and test/README.md says how to provide them.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { MalformedHistory } from "../../../history/index.js";
import { readHistory } from "../read-history.js";
import { checkLinearizability } from "../../../checker/linearizability/linearizability.js";
import type { EngineName } from "../../../checker/engines/engine.js";
import { cases, isNightly } from "../../../test/testing/cases.js";

const folder = process.env.MINOS_RECORDED_HISTORIES ?? "";
const linearizable = new Set([2, 5, 7, 18, 25, 31, 38, 45, 48, 49, 51]);
const present = folder !== "";
if (!present) console.warn("NOTICE: MINOS_RECORDED_HISTORIES is not set, so Porcupine's histories are not judged");

function judge(path: string, engine?: EngineName) {
  const document = readHistory(readFileSync(join(folder, path), "utf8"));
  if (document instanceof MalformedHistory) throw document;
  const { operations, model, initial } = document;
  return checkLinearizability(operations, model, {
    initial,
    explainMs: 60_000,
    ...(engine === undefined ? {} : { engine }),
  });
}

describe.skipIf(!present)("the histories in MINOS_RECORDED_HISTORIES", () => {
  const numbers = Array.from({ length: 52 }, (_, index) => index);
  test.each(numbers)("etcd log %i is judged as its project judges it, and certified", (number) => {
    const name = `jepsen/etcd_${String(number).padStart(3, "0")}.log`;
    const result = judge(name);
    expect(result.valid).toBe(linearizable.has(number));
    for (const violation of result.violations) {
      expect(violation.certificate).toMatchObject({ minimal: true, verified: true });
      expect(violation.operations.length).toBeLessThanOrEqual(8);
    }
    if (number < cases(numbers.length)) expect(judge(name, "wing-gong").valid).toBe(linearizable.has(number));
  });

  test.each([
    ["c01-ok", true],
    ["c01-bad", false],
    ["c10-ok", true],
    // Its explanation takes seconds.
    ...(isNightly ? [["c10-bad", false] as const] : []),
  ] as const)("kv history %s is judged as its project judges it", (name, valid) => {
    const result = judge(`kv/${name}.txt`);
    expect(result.valid).toBe(valid);
    for (const violation of result.violations) expect(violation.certificate?.minimal).toBe(true);
  });
});
