// Reads and writes the history files of other tools, such as Jepsen and Porcupine.
import type { Extension } from "../../library/extension.js";
import { formats } from "./file-formats.js";

export const extension = {
  name: "formats",
  needs: ["transactions"],
  formats,
} satisfies Extension;
