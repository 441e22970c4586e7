// Tests a system that starts from a compose file.
import type { Extension } from "../../library/extension.js";

export const extension = {
  name: "compose",
} satisfies Extension;
