// Mistake: one count holds additions and subtractions, and a merge keeps the greater count.
import { gossip, isFixed, self, serve } from "./runtime.mjs";

const counts = { plus: {}, minus: {} };
const sumOf = (side) => Object.values(counts[side]).reduce((sum, count) => sum + count, 0);

gossip(() => ({ type: "merge", counts }));

serve({
  add({ delta }) {
    const [side, amount] = isFixed && delta < 0 ? ["minus", -delta] : ["plus", delta];
    counts[side][self.name] = (counts[side][self.name] ?? 0) + amount;
  },
  merge(body) {
    for (const [side, own] of Object.entries(counts))
      for (const [node, count] of Object.entries(body.counts[side])) own[node] = Math.max(count, own[node] ?? 0);
  },
  read: () => ({ value: sumOf("plus") - sumOf("minus") }),
});
