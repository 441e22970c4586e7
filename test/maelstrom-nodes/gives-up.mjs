// broadcast. Mistake: a node stops repeating a message after 8 s.
import { setTimeout as sleep } from "node:timers/promises";
import { ask, self, serve } from "../../examples/maelstrom/mistakes/runtime.mjs";

const messages = new Set();

async function tell(node, message) {
  for (let round = 0; round <= 16; round += 1)
    if (await Promise.race([ask(node, { type: "gossip", message }), sleep(500)])) return;
}

serve({
  topology: () => ({}),
  broadcast({ message }) {
    messages.add(message);
    for (const node of self.others) void tell(node, message);
  },
  gossip: ({ message }) => void messages.add(message),
  read: () => ({ messages: [...messages] }),
});
