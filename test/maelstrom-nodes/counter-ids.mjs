// unique-ids from a counter in memory. That is right for one node that is never killed.
import { serve } from "../../examples/maelstrom/mistakes/runtime.mjs";

let count = 0;

serve({
  generate() {
    count += 1;
    return { id: count };
  },
});
