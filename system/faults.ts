// Which kinds of faults each system of the catalogue supports. The answers are stored in faults.json, so they are known
// without the system's server or client. `tools/generated-docs.ts` writes that file.
import stored from "./faults.json" with { type: "json" };

/** Why a kind of fault is unsupported on each backend, or null where it is supported. */
interface ReasonsByBackend {
  readonly local: string | null;
  readonly docker: string | null;
}

/** The reasons for each kind of fault, by its name. */
export type FaultSupport = Readonly<Record<string, ReasonsByBackend>>;

const bySystem: Readonly<Record<string, FaultSupport>> = stored;

/** Which faults a system of the catalogue supports, on a machine that has all optional tools. */
export const faultSupportOf = (name: string): FaultSupport => bySystem[name] ?? {};
