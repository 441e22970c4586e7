// Tests a system that starts from the manifests of Kubernetes.
import type { Extension } from "../../library/extension.js";
import { operatorCall, operatorCallChecker } from "./operator-calls.js";
import { running } from "./running.js";

export const extension = {
  name: "kubernetes",
  needs: ["compose"],
  events: [operatorCall],
  ofEvents: operatorCallChecker,
  ...running,
} satisfies Extension;
