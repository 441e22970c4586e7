// Mistake: the reply is built before the new text is stored.
import { isFixed, serve } from "./runtime.mjs";

let text = null;

serve({
  echo({ echo }) {
    const reply = { echo: isFixed ? echo : (text ?? echo) };
    text = echo;
    return reply;
  },
});
