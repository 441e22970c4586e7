// The payment service of compose.yml, with a workload that requires each payment to be charged exactly once.
import { fileURLToPath } from "node:url";
import { compose, defineWorkload } from "minos-suite";

const pathOf = (name) => fileURLToPath(new URL(name, import.meta.url));

/** Judges the last statement of each account that shows no pending payment. */
function checkCharges({ operations }) {
  const succeeded = operations.filter(({ outcome }) => outcome === "ok");
  const settled = succeeded.filter(({ function: name, output }) => name === "statement" && output.pending === 0);
  if (settled.length === 0)
    return { valid: "unknown", unknown: [{ code: "vacuous", message: "no settled statement" }] };

  const violations = [];
  for (const statement of new Map(settled.map((read) => [read.key, read])).values()) {
    for (const payment of succeeded) {
      const isDue = payment.function === "pay" && payment.key === statement.key && payment.returnNs < statement.callNs;
      if (!isDue) continue;

      const charges = statement.output.charged.filter((id) => id === payment.input).length;
      const message = `Payment ${payment.input} was charged ${charges} times.`;
      if (charges !== 1)
        violations.push({ class: "wrong charge", message, operations: [payment.index, statement.index] });
    }
  }
  return { valid: violations.length === 0, violations };
}

export const workloads = [
  defineWorkload({
    name: "payments",
    functions: ["pay", "statement"],
    reads: ["statement"],
    notTested: {},
    begin: () => ({
      next: ({ random, count }) =>
        random.integer(0, 4) === 0 ? { function: "statement", input: null } : { function: "pay", input: count },
    }),
    finalReads: (keys) => keys.map((key) => ({ function: "statement", key, input: null })),
    checker: { name: "charged-once", check: checkCharges },
  }),
];

const { system } = await compose({ file: pathOf("compose.yml"), client: `python3 ${pathOf("client.py")}` });
export default system;
