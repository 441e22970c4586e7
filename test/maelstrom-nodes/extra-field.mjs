// broadcast on one node. Mistake: the reply keeps the field "message" of its request.
import { serve } from "../../examples/maelstrom/mistakes/runtime.mjs";

const messages = [];

serve({
  topology: () => ({}),
  broadcast({ message }) {
    messages.push(message);
    return { message };
  },
  read: () => ({ messages }),
});
