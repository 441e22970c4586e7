// Falsifies some answers of a run, to show that the checkers would notice a bug.
import type { Extension } from "../../library/extension.js";

export const extension = {
  name: "canaries",
} satisfies Extension;
