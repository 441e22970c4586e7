// What the nodes of this folder share. Each has one typical mistake; the argument `fixed` removes it.
import { createInterface } from "node:readline";

export const isFixed = process.argv.includes("fixed");
export const self = { name: "", others: [] };

const waiting = new Map();
let lastId = 0;

export function send(dest, body) {
  console.log(JSON.stringify({ src: self.name, dest, body }));
}

/** Sends a request, and resolves with the body of its reply. */
export function ask(dest, body) {
  lastId += 1;
  send(dest, { ...body, msg_id: lastId });
  return new Promise((resolve) => waiting.set(lastId, resolve));
}

/** Sends all other nodes a message, five times a second. */
export function gossip(bodyOf) {
  setInterval(() => self.others.forEach((node) => send(node, bodyOf())), 200).unref();
}

/** Calls the handler for each message's type. What it returns are the fields of the reply. */
export function serve(handlers) {
  const init = ({ node_id: name, node_ids: all }) => {
    Object.assign(self, { name, others: all.filter((node) => node !== name) });
  };
  const handle = async ({ src, body }) => {
    if ("in_reply_to" in body) {
      waiting.get(body.in_reply_to)?.(body);
      waiting.delete(body.in_reply_to);
      return;
    }
    const fields = await { init, ...handlers }[body.type](body);
    if ("msg_id" in body) send(src, { type: `${body.type}_ok`, ...fields, in_reply_to: body.msg_id });
  };
  createInterface({ input: process.stdin }).on("line", (line) => void handle(JSON.parse(line)));
}

/** Changes a key of the service lin-kv atomically. `change` returns the next value and a result. */
export async function update(key, empty, change) {
  for (;;) {
    const { value: from = empty } = await ask("lin-kv", { type: "read", key });
    const [to, result] = change(structuredClone(from));
    const { type } = await ask("lin-kv", { type: "cas", key, from, to, create_if_not_exists: true });
    if (type === "cas_ok") return result;
  }
}
