// Mistake: a message is sent only once, so a partition loses it.
import { gossip, isFixed, self, send, serve } from "./runtime.mjs";

const messages = new Set();

if (isFixed) gossip(() => ({ type: "gossip", messages: [...messages] }));

serve({
  topology() {},
  broadcast({ message }) {
    messages.add(message);
    for (const node of self.others) send(node, { type: "gossip", messages: [message] });
  },
  gossip: (body) => body.messages.forEach((message) => messages.add(message)),
  read: () => ({ messages: [...messages] }),
});
