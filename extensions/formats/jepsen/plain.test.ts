import { expect, test } from "vitest";
import { cases, isNightly } from "../../../test/testing/cases.js";
import type { ReadOptions } from "../../../history/document.js";
import { readHistory } from "../read-history.js";

/** A further field takes an operation through all rules of the reader. */
function read(events: readonly (readonly [string, string, string])[], more: string, options: ReadOptions) {
  const lines = events.map(
    ([type, f, rest], time) => `{:type :${type} :f :${f} :process 0 :time ${time} ${rest} ${more}}`,
  );
  const document = readHistory(lines.join("\n"), options);
  return document instanceof Error ? document.message : [document.reading.keyed, document.operations];
}

const values = ["1", "nil", '"a"'].flatMap((value) => [value, `[7 ${value}]`, `["k" ${value}]`, `${value} :key "k"`]);
const forms = [...values, "2", "[7 2]", "[8 1]", "[[1]]", "1 :key nil"].map((value) => `:value ${value}`);

/** By day, a call is answered with its own form, and with every fourth of the others, beginning at another one each time. */
const answersTo = (called: string): readonly string[] =>
  forms.filter((_, index) => isNightly || (index - forms.indexOf(called)) % 4 === 0);

const allOptions: readonly ReadOptions[] = [{}, { writeAnswer: "result" }, { keyed: false }];

test.for(allOptions.slice(0, cases(3)))(
  "a plain operation means what the rules of the reader make of it, with %j",
  (options) => {
    for (const f of ["read", "write"])
      for (const called of forms)
        for (const answered of answersTo(called)) {
          const events = [
            ["invoke", f, called],
            ["ok", f, answered],
            ["invoke", "read", called.replace(/[12]|"a"/, "nil")],
          ] as const;
          expect(read(events, "", options), `${f} ${called} ${answered}`).toEqual(read(events, ":error nil", options));
        }
  },
);
