// Judges registers against consistency models that are weaker than linearizability.
import type { Extension } from "../../library/extension.js";

export const extension = {
  name: "weaker-models",
  needs: ["transactions"],
} satisfies Extension;
