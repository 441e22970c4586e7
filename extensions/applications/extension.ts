// Tests applications: their effects, requests, elections and schedules, and rules of their own.
import type { Extension } from "../../library/extension.js";
import { running } from "./running.js";

export const extension = {
  name: "applications",
  ...running,
} satisfies Extension;
