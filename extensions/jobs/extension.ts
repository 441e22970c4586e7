// Spreads a campaign or a hunt over many machines.
import type { Extension } from "../../library/extension.js";

export const extension = {
  name: "jobs",
} satisfies Extension;
