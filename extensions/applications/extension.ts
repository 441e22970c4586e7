// Tests applications: their effects, requests, elections and schedules, and rules of their own.
import type { Extension } from "../../library/extension.js";
import { running } from "./running.js";
import { election } from "./election/workload.js";
import { effects } from "./effects/workload.js";
import { schedule } from "./schedule/workload.js";

export const extension = {
  name: "applications",
  workloads: { election, effects, schedule },
  ...running,
} satisfies Extension;
