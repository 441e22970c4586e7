// Describes faults with the texts of their definitions. The history keeps these, so reports need none.
import type { FaultEvent } from "../../history/index.js";
import type { BlindSpot } from "./definition.js";
import { builtInKinds, type Fault, type FaultKinds } from "./index.js";

const definitions = [...builtInKinds.values()];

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

/** Every blind spot that only a run with some fault has. */
export const spotsOfFaults: readonly BlindSpot[] = definitions.flatMap(({ notTestedWith }) => notTestedWith ?? []);

/** What a run with these kinds of faults has not tested: "valid" does not cover it. */
export function blindSpots(kinds: readonly string[]): readonly BlindSpot[] {
  const had = definitions.filter(({ kind }) => kinds.includes(kind));
  const seen = new Set(had.flatMap(({ notTestedWithout, reveals }) => [notTestedWithout, reveals]));
  const spots = definitions.flatMap((one) => {
    const spot = had.includes(one) ? one.notTestedWith : one.notTestedWithout;
    return spot === undefined || seen.has(spot) ? [] : spot;
  });
  return [
    ...new Set(spots),
    {
      topic: "timing bugs",
      sentence:
        "The seed chose the times of the faults. A bug that needs exact timing may take many seeds, or a simulation.",
    },
  ];
}
