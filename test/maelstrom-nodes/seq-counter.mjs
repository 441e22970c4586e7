// g-counter with one key for each node in seq-kv. Mistake: a read trusts seq-kv, which may show old values.
import { ask, self, serve } from "../../examples/maelstrom/mistakes/runtime.mjs";

const counts = {};
let own = 0;
let written = Promise.resolve();

async function refresh(key) {
  const { value = 0 } = await ask("seq-kv", { type: "read", key });
  counts[key] = Math.max(value, counts[key] ?? 0);
}

serve({
  async add({ delta }) {
    own += delta;
    written = written.then(() => ask("seq-kv", { type: "write", key: self.name, value: own }));
    await written;
  },
  async read() {
    await Promise.all(self.others.map(refresh));
    return { value: Object.values(counts).reduce((sum, count) => sum + count, own) };
  },
});
