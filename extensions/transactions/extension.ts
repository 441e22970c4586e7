// Tests transactions against isolation levels.
import type { Extension } from "../../library/extension.js";

export const extension = {
  name: "transactions",
} satisfies Extension;
