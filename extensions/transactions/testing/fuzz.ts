// The long fuzz of the checker of transactions. It exits with 1 at the first wrong answer.
//   npm run fuzz -- transactions --count 100000 --seed 1     small histories against the oracle
//   npm run fuzz -- transactions --count 1 --seed 4711       one of them again
//   npm run fuzz -- transactions --database --transactions 200 --count 1000
//                                                            histories of correct databases
import { parseArgs } from "node:util";
import { databaseCase, smallCase } from "./fuzz-case.js";

const { values } = parseArgs({
  options: {
    count: { type: "string", default: "100000" },
    seed: { type: "string", default: "1" },
    transactions: { type: "string", default: "5" },
    database: { type: "boolean", default: false },
  },
});
const tally = new Map<string, number>();
const add = (name: string, count = 1): void => void tally.set(name, (tally.get(name) ?? 0) + count);
for (let number = 0; number < Number(values.count); number++) {
  const result = (values.database ? databaseCase : smallCase)(
    Number(values.seed) + number,
    Number(values.transactions),
  );
  add(`class ${result.class}`);
  if (result.class === "unusable") continue;
  add("unknown at the asked level", Number(result.valid === "unknown"));
  add("unknown at any level", Number(Object.values(result.levels).includes("unknown")));
  add(
    "unverified counterexamples",
    [...result.violations, ...result.allowed].filter((one) => !one.counterexample.verified).length,
  );
}
console.log(`${values.count} histories from seed ${values.seed}: no wrong answer`);
for (const name of [...tally.keys()].sort()) console.log(`${String(tally.get(name)).padStart(8)} ${name}`);
