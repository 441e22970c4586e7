// Mistake: a node answers reads from its cache, although another node may have written since.
import { ask, isFixed, serve } from "./runtime.mjs";

const cache = new Map();

function change(request) {
  cache.delete(request.key);
  return ask("lin-kv", request);
}

serve({
  write: change,
  cas: change,
  async read(request) {
    const reply = (!isFixed && cache.get(request.key)) || (await ask("lin-kv", request));
    if (reply.type === "read_ok") cache.set(request.key, reply);
    return reply;
  },
});
