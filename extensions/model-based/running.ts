// The members of this extension that only a run needs.
import type { Extension } from "../../library/extension.js";
import { reached } from "./looks.js";
import { observe } from "./observer.js";
import { panel } from "./panel.js";
import { experiments } from "./small-programs/experiments.js";
import { workloadOfSystem } from "./workload.js";

export const running = {
  workloadOfSystem,
  observe,
  reached,
  experiments,
  panels: [panel],
} satisfies Partial<Extension>;
