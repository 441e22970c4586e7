// The members of this extension that only a run and its report need.
import type { Extension } from "../../library/extension.js";
import { experiments } from "./cells/experiments.js";
import { cellsFault } from "./cells/fault.js";
import { matrixPanel } from "./cells/page/panel.js";
import { clientPause } from "./election/client-pause.js";
import { families } from "./families.js";
import { notTested } from "./not-tested.js";
import { observeApplication } from "./observer.js";
import { capabilities } from "./outside-service/capabilities.js";
import { outsideServiceFault } from "./outside-service/fault.js";
import { needsOutsideService, OutsideService } from "./outside-service/service.js";
import { reachedByApplication } from "./reached.js";
import { errorAnswers } from "./requests/error-answers.js";
import { killCaller } from "./requests/kill-caller.js";
import { ruleWorkload } from "./rule/workload.js";
import { withTraffic } from "./way/retell.js";
import { webhooksFault } from "./webhooks/fault.js";

const faults = [killCaller, errorAnswers, outsideServiceFault, clientPause, cellsFault, webhooksFault] as const;

declare module "../../nemesis/index.js" {
  interface KindsOfExtensions {
    applications: typeof faults;
  }
}

export const running = {
  capabilities,
  hostedServices: (system) => (needsOutsideService(system) ? [new OutsideService()] : []),
  workloadOfSystem: ({ functions, clientRule }) =>
    clientRule === undefined ? null : ruleWorkload(functions, clientRule),
  faults,
  families,
  experiments,
  notTested,
  observe: observeApplication,
  reached: reachedByApplication,
  panels: [matrixPanel],
  retell: withTraffic,
} satisfies Partial<Extension>;
