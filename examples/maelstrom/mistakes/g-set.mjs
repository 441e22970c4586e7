// Mistake: a node takes the set of another in place of its own.
import { gossip, isFixed, serve } from "./runtime.mjs";

let set = new Set();

gossip(() => ({ type: "merge", elements: [...set] }));

serve({
  add: ({ element }) => void set.add(element),
  merge: ({ elements }) => {
    set = new Set(isFixed ? [...set, ...elements] : elements);
  },
  read: () => ({ value: [...set] }),
});
