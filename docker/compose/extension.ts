// Tests a system that starts from a compose file.
import type { Extension } from "../../library/extension.js";
import { running } from "./running.js";

export const extension = {
  name: "compose",
  needs: ["applications"],
  ...running,
} satisfies Extension;
