// Explains a boot that has failed after a firewall has refused a connection, such as a download at a service's start.
import { SystemFailed } from "../../../cluster/index.js";
import { adviceOnRefusals, describeRefusals, refusalNamedIn, type RefusedConnection } from "./refused-connection.js";

/** Adds the refusals to the error of a system that has not booted. */
export function withRefusals(error: unknown, refusals: readonly RefusedConnection[]): unknown {
  if (!(error instanceof SystemFailed) || refusals.length === 0) return error;

  const message = `${error.message}; ${describeRefusals(refusals)}`;
  const hint = [adviceOnRefusals(refusals), ...(error.hint === null ? [] : [error.hint])].join("; otherwise ");

  // A death during the boot makes the system a suspect, unless its own log blames a refusal.
  const isExplained = refusalNamedIn(error.logTail.join("\n"), refusals) !== undefined;
  return isExplained ? new SystemFailed(message, hint, error.logTail) : Object.assign(error, { message, hint });
}
