// Runs a system in virtual time, where a seed repeats a run exactly.
import type { Extension } from "../../library/extension.js";

export const extension = {
  name: "simulation",
} satisfies Extension;
