// Tests a system that starts from a compose file.
import type { Extension } from "../../library/extension.js";
import { running } from "./running.js";
import { connectionRefused, refusalChecker, refusedConnection } from "./seal/refused-connection.js";

export const extension = {
  name: "compose",
  needs: ["applications"],
  events: [refusedConnection],
  causes: [connectionRefused],
  ofEvents: refusalChecker,
  ...running,
} satisfies Extension;
