// Describes faults with the texts of their definitions. The history keeps these, so reports need none.
import type { FaultEvent } from "../../history/index.js";
import type { Fault, FaultKinds } from "./index.js";

export function describeFault(
  fault: Fault,
  targets: readonly string[],
  kinds: FaultKinds,
): NonNullable<FaultEvent["words"]> {
  const { kind } = fault;
  const definition = kinds.get(kind);
  return {
    title: definition?.title?.(fault) ?? kind,
    begins: definition?.begins?.(fault, targets) ?? `${kind} ${targets.slice(0, 4).join(", ")}`,
    ends: definition?.ends?.(fault, targets) ?? `The ${kind} ends`,
  };
}
