// Makes the ends of processes for tests.
import { steadyUnixMs } from "../../log-times.js";
import type { ProcessEnd } from "../process-ends.js";

/** A worker in Python that ends now, with this code or signal. Null stands for a status that Minos cannot see. */
export const endOf = (status: number | string | null, more: Partial<ProcessEnd> = {}): ProcessEnd => ({
  program: "python3",
  code: typeof status === "number" ? status : null,
  signal: typeof status === "string" ? status : null,
  startedMs: -Infinity,
  endedMs: steadyUnixMs(),
  isServer: false,
  restartedAfterMs: Infinity,
  heldUpMs: 0,
  stage: "running",
  ...more,
});
