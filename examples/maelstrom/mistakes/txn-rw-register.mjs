// Mistake: each step goes to the store by itself, so transactions see each other half done.
import { serve, isFixed, update } from "./runtime.mjs";

const perform = (txn) =>
  update("root", {}, (values) => {
    const steps = txn.map(([action, key, value]) => {
      if (action === "r") return [action, key, values[key] ?? null];
      values[key] = value;
      return [action, key, value];
    });
    return [values, steps];
  });

serve({
  async txn({ txn }) {
    const steps = [];
    for (const part of isFixed ? [txn] : txn.map((step) => [step])) steps.push(...(await perform(part)));
    return { txn: steps };
  },
});
