// A workload and a checker of your own: no seat may be sold twice.
// Run it: node examples/library/seats.mjs
import { defineWorkload, faults, local, run } from "minos-suite";
import { boxOffice } from "./seats/system.mjs";

const soldOnce = {
  name: "sold-once",
  check({ operations }) {
    const sales = new Map();
    for (const sale of operations.filter((one) => one.function === "book" && one.output === true)) {
      const seat = `Seat ${sale.input} of ${sale.key}`;
      const first = sales.get(seat);
      sales.set(seat, sale);
      if (first === undefined) continue;
      const message = `${seat} went to the processes ${first.process} and ${sale.process}.`;
      return { valid: false, violations: [{ class: "sold twice", message, operations: [first.index, sale.index] }] };
    }
    if (sales.size === 0) return { valid: "unknown", unknown: [{ code: "vacuous", message: "no seat was sold" }] };
    return { valid: true, message: `Each of ${sales.size} seats was sold once.` };
  },
};

// Each key is a concert. `book` answers whether the client got the seat.
const seats = defineWorkload({
  name: "seats",
  functions: ["book"],
  reads: [],
  effects: { book: ({ output }) => output === true },
  // Several clients want each seat.
  begin: () => ({ next: ({ random, asked }) => ({ function: "book", input: random.integer(0, asked) }) }),
  finalReads: (keys) => keys.map((key) => ({ function: "book", key, input: 0 })),
  checker: soldOnce,
});

for (const isCareless of [false, true]) {
  const { verdict, report } = await run({
    system: boxOffice({ isCareless }),
    on: local(),
    workload: seats,
    nemesis: faults("none"),
    nodes: 1,
    replication: 1,
    load: { keys: 4, timeLimitMs: 1_500, ratePerS: 100, operationTimeoutMs: 5_000 },
  });
  console.log(`${verdict.summary}\n${report}`);
  const isAsExpected = isCareless ? verdict.violations.length > 0 : verdict.isValid;
  if (!isAsExpected) process.exitCode = 1;
}
