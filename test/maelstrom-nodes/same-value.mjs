// lin-kv through the service. Mistake: a node skips a write of the value that it last wrote itself.
import { ask, serve } from "../../examples/maelstrom/mistakes/runtime.mjs";

const written = new Map();
const passOn = (request) => ask("lin-kv", request);

serve({
  read: passOn,
  cas: passOn,
  write(request) {
    if (written.get(request.key) === request.value) return {};
    written.set(request.key, request.value);
    return passOn(request);
  },
});
