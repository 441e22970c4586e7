// The members of this extension that only a run needs.
import type { Extension } from "../../library/extension.js";
import { capabilities } from "./capabilities.js";
import { commandParts } from "./commands/parts.js";
import { cutOff, isolateMachine } from "./faults/cuts.js";
import { families } from "./faults/families.js";
import { killOperator } from "./faults/kill-operator.js";
import { deletePod, rollingRestart } from "./faults/replacements.js";
import { notTested } from "./not-tested.js";
import { kubernetesSource, signOfManifests } from "./source.js";

const faults = [deletePod, rollingRestart, cutOff, isolateMachine, killOperator] as const;

declare module "../../nemesis/index.js" {
  interface KindsOfExtensions {
    kubernetes: typeof faults;
  }
}

export const running = {
  sourceOf: kubernetesSource,
  signIn: signOfManifests,
  capabilities,
  faults,
  families,
  notTested,
  commandParts,
} satisfies Partial<Extension>;
