// A workload and a checker of your own: transfers must not change a bank's total.
// Run it: node examples/library/bank.mjs
import { defineWorkload, faults, local, run } from "minos-suite";
import { bankSystem } from "./bank/system.mjs";

const sum = (balances) => balances.reduce((total, balance) => total + balance, 0);

const total = {
  name: "total",
  check({ operations, keys }) {
    const expected = 100 * keys.length;
    const reads = operations.filter((one) => one.function === "balances" && one.outcome === "ok");
    const wrong = reads.find(({ output }) => sum(output) !== expected);
    if (wrong === undefined) return { valid: true, sentence: `All ${reads.length} reads add up to ${expected}.` };
    const sentence = `The accounts hold ${wrong.output.join(" + ")} = ${sum(wrong.output)}, not ${expected}.`;
    return { valid: false, violations: [{ class: "wrong total", sentence, key: null, operations: [wrong.index] }] };
  },
};

// Each key is an account that starts with 100.
const bank = defineWorkload({
  name: "bank",
  functions: ["transfer", "balances"],
  reads: ["balances"],
  begin: () => ({
    next({ random, key, keys, asked }) {
      if (asked > 0 && random.chance(0.5)) return { function: "balances", input: keys };
      const to = random.pick(keys.filter((other) => other !== key));
      return { function: "transfer", input: { to, amount: random.integer(1, 9) } };
    },
  }),
  finalReads: (keys) => [{ function: "balances", input: keys }],
  checker: total,
});

for (const losesUpdates of [false, true]) {
  const { verdict, report } = await run({
    system: bankSystem({ losesUpdates }),
    on: local(),
    workload: bank,
    nemesis: faults("none"),
    nodes: 1,
    replication: 1,
    load: { keys: 4, timeLimitMs: 1_500, ratePerS: 100, operationTimeoutMs: 5_000 },
  });
  console.log(`${verdict.summary}\n${report}`);
  if (verdict.valid !== !losesUpdates) process.exitCode = 1;
}
