// Reads and writes the history files of other tools, such as Jepsen and Porcupine.
import type { Extension } from "../../library/extension.js";

export const extension = {
  name: "formats",
  needs: ["transactions"],
} satisfies Extension;
