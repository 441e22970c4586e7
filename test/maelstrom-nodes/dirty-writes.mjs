// txn-rw-register. Mistake: there are no locks, so the steps of transactions interleave.
import { setTimeout as sleep } from "node:timers/promises";
import { self, send, serve } from "../../examples/maelstrom/mistakes/runtime.mjs";

const values = new Map();

function write(key, value) {
  values.set(key, value);
  for (const node of self.others) send(node, { type: "copy", key, value });
}

serve({
  copy: ({ key, value }) => void values.set(key, value),
  async txn({ txn }) {
    const own = new Map();
    const steps = [];
    for (const [action, key, value] of txn) {
      await sleep(1 + 3 * Math.random());
      if (action === "w") {
        own.set(key, value);
        write(key, value);
      }
      steps.push([action, key, own.get(key) ?? values.get(key) ?? null]);
    }
    return { txn: steps };
  },
});
