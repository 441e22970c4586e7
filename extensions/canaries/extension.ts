// Falsifies some answers of a run, to show that the checkers would notice a bug.
import type { Extension } from "../../library/extension.js";
import { running } from "./running.js";

export const extension = {
  name: "canaries",
  ...running,
} satisfies Extension;
