// Mistake: the nodes never merge their counts.
import { gossip, isFixed, self, serve } from "./runtime.mjs";

const counts = {};

if (isFixed) gossip(() => ({ type: "merge", counts }));

serve({
  add: ({ delta }) => {
    counts[self.name] = (counts[self.name] ?? 0) + delta;
  },
  merge(body) {
    for (const [node, count] of Object.entries(body.counts)) counts[node] = Math.max(count, counts[node] ?? 0);
  },
  read: () => ({ value: Object.values(counts).reduce((sum, count) => sum + count, 0) }),
});
