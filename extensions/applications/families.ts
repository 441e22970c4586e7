// The families of faults that only an application can take.
import type { Family } from "../../nemesis/index.js";
import { familiesOfCells } from "./cells/families.js";
import { faultsOfCandidates } from "./election/family.js";
import { lastJobs } from "./last-jobs.js";
import {
  failingCalls,
  outageOfOutsideService,
  refusalOfId,
  troubleOfOutsideService,
} from "./outside-service/families.js";
import { brokenServiceConnections, killedCallers } from "./requests/families.js";
import { troubleOfWebhooks } from "./webhooks/fault.js";

export const families: readonly Family[] = [
  {
    name: "service-connections",
    comesBefore: "wrong-clocks",
    weight: 10,
    favouriteOf: ["application"],
    needsSteadyLoad: true,
    drawsPerTrial: 4,
    drawsKind: "error-answers",
    draw: brokenServiceConnections,
    drawBackground: failingCalls,
  },
  {
    name: "killed-callers",
    comesBefore: "wrong-clocks",
    weight: 6,
    favouriteOf: ["application"],
    needsSteadyLoad: true,
    drawsPerTrial: 4,
    drawsKind: "kill-caller",
    draw: killedCallers,
    drawBackground: failingCalls,
  },
  {
    name: "last-jobs",
    comesBefore: "wrong-clocks",
    weight: 20,
    needsSteadyLoad: true,
    choosesTiers: true,
    draw: lastJobs,
  },
  {
    name: "candidates",
    comesBefore: "wrong-clocks",
    weight: 40,
    needsSteadyLoad: true,
    opensEachRun: true,
    isNeededForVerdict: true,
    draw: faultsOfCandidates,
  },
  {
    name: "outside-failures",
    comesBefore: "own-faults",
    weight: 16,
    needsSteadyLoad: true,
    drawsPerTrial: 5,
    opensEachRun: true,
    draw: troubleOfOutsideService,
  },
  {
    name: "outside-outages",
    comesBefore: "own-faults",
    weight: 20,
    needsSteadyLoad: true,
    draw: outageOfOutsideService,
  },
  {
    name: "refused-ids",
    comesBefore: "own-faults",
    weight: 8,
    needsSteadyLoad: true,
    draw: refusalOfId,
  },
  {
    name: "disturbed-webhooks",
    comesBefore: "own-faults",
    weight: 12,
    needsSteadyLoad: true,
    drawsPerTrial: 4,
    draw: troubleOfWebhooks,
  },
  ...familiesOfCells,
];
