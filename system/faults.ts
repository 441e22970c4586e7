// Which kinds of faults each system of the catalogue supports. The answers are stored in faults.json, so they are known
// without the system's server or client. `tools/generated-docs.ts` writes that file.
import type { FaultSupport } from "../cli/index.js";
import stored from "./faults.json" with { type: "json" };

const bySystem: Readonly<Record<string, FaultSupport>> = stored;

/** Which faults a system of the catalogue supports, on a machine that has all optional tools. */
export const faultSupportOf = (name: string): FaultSupport => bySystem[name] ?? {};
