// echo. Mistake: it keeps each text under a new key of lin-kv.
import { ask, serve } from "../../examples/maelstrom/mistakes/runtime.mjs";

serve({
  async echo({ echo }) {
    await ask("lin-kv", { type: "write", key: echo, value: echo });
    return { echo };
  },
});
