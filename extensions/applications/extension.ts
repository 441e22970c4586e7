// Tests applications: their effects, requests, elections and schedules, and rules of their own.
import type { Extension } from "../../library/extension.js";

export const extension = {
  name: "applications",
} satisfies Extension;
