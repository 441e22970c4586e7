// The systems that come with Minos: its own store, and the real systems of the catalogue.
import type { Extension } from "../library/extension.js";

export const extension = {
  name: "system",
} satisfies Extension;
