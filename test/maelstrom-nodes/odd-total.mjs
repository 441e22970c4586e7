// g-counter on one node. Mistake: it answers one addition of 4 with "crash", and counts half of it.
import { serve } from "../../examples/maelstrom/mistakes/runtime.mjs";

let total = 0;
let hasCrashed = false;

serve({
  add({ delta }) {
    const crashes = delta === 4 && !hasCrashed;
    hasCrashed ||= crashes;
    total += crashes ? 2 : delta;
    return crashes ? { type: "error", code: 13 } : {};
  },
  read: () => ({ value: total }),
});
