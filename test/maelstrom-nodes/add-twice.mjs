// g-set on one node. Mistake: a second addition of an element removes it.
import { serve } from "../../examples/maelstrom/mistakes/runtime.mjs";

const elements = new Set();

serve({
  add({ element }) {
    if (!elements.delete(element)) elements.add(element);
  },
  read: () => ({ value: [...elements] }),
});
