// kafka, without a mistake. The first node owns all logs, and sends copies 50 ms later. Each node polls
// its own copy, and ends if a client asks for an offset beyond it, as a slice in Go would.
import { ask, self, send, serve } from "../../examples/maelstrom/mistakes/runtime.mjs";

const owner = "n0";
const logs = {};
const committed = {};

function logOf(key) {
  logs[key] ??= [];
  return logs[key];
}

function pairsFrom([key, first]) {
  if (first > logOf(key).length) throw new RangeError(`key ${key} has no offset ${first}`);
  return [key, [...logOf(key).entries()].slice(first)];
}

serve({
  copy: ({ key, offset, msg }) => {
    logOf(key)[offset] = msg;
  },
  send({ key, msg }) {
    if (self.name !== owner) return ask(owner, { type: "send", key, msg });
    const offset = logOf(key).push(msg) - 1;
    setTimeout(() => self.others.forEach((node) => send(node, { type: "copy", key, offset, msg })), 50);
    return { offset };
  },
  poll: ({ offsets }) => ({ msgs: Object.fromEntries(Object.entries(offsets).map(pairsFrom)) }),
  commit_offsets: ({ offsets }) => void Object.assign(committed, offsets),
  list_committed_offsets: ({ keys }) => ({ offsets: Object.fromEntries(keys.map((key) => [key, committed[key]])) }),
});
