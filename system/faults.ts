// Which kinds of faults each real system takes. `tools/generated-docs.ts` writes faults.json.
import stored from "./faults.json" with { type: "json" };

/** For each kind of fault: why Minos refuses it on each backend, or null if it does not. */
export type FaultRefusals = Readonly<Record<string, Readonly<Record<"local" | "docker", string | null>>>>;

const bySystem: Readonly<Record<string, FaultRefusals>> = stored;

/** The refusals of a system of the catalogue, on a machine that has all optional tools. */
export const faultRefusalsOf = (name: string): FaultRefusals => bySystem[name] ?? {};
