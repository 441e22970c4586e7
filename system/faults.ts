// Which kinds of faults each real system takes. `tools/generated-docs.ts` writes faults.json.
import stored from "./faults.json" with { type: "json" };

/** For each kind of fault: why it is unsupported on each backend, or null if it is supported. */
export type FaultSupport = Readonly<Record<string, Readonly<Record<"local" | "docker", string | null>>>>;

const bySystem: Readonly<Record<string, FaultSupport>> = stored;

/** Which faults a system of the catalogue supports, on a machine that has all optional tools. */
export const faultSupportOf = (name: string): FaultSupport => bySystem[name] ?? {};
