// Tests a system that starts from the manifests of Kubernetes.
import type { Extension } from "../../library/extension.js";
import { connectionRefused, refusalChecker, refusedConnection } from "./firewall/refused-connection.js";
import { running } from "./running.js";

export const extension = {
  name: "kubernetes",
  needs: ["compose"],
  events: [refusedConnection],
  causes: [connectionRefused],
  ofEvents: refusalChecker,
  ...running,
} satisfies Extension;
