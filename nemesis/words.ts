// Describes faults for reports, using their definitions.
import * as v from "valibot";
import type { BlindSpot } from "./faults/definition.js";
import { builtInKinds, type Fault } from "./faults/index.js";

const definitions = [...builtInKinds.values()];

/** Parses a stored fault; null if its kind or fields no longer exist. */
function storedFault(kind: string, spec: unknown): Fault | null {
  const definition = definitions.find((one) => one.kind === kind);
  const read = definition === undefined ? null : v.safeParse(definition.schema, spec);
  return read?.success === true ? read.output : null;
}

/** A few words for a table. */
export function faultTitle(kind: string, spec: unknown): string {
  const fault = storedFault(kind, spec);
  return (fault && builtInKinds.get(kind)?.title?.(fault)) ?? kind;
}

/** Describes the start and end of a fault for the story of a violation. */
export function faultStory(
  kind: string,
  spec: unknown,
  targets: readonly string[],
): { readonly begins: string; readonly ends: string } {
  const fault = storedFault(kind, spec);
  return {
    begins: (fault && builtInKinds.get(kind)?.begins?.(fault, targets)) ?? `${kind} ${targets.slice(0, 4).join(", ")}`,
    ends: (fault && builtInKinds.get(kind)?.ends?.(fault, targets)) ?? `The ${kind} ends`,
  };
}

/** What a run with these kinds of faults cannot have seen: "valid" does not cover it. */
export function blindSpots(kinds: readonly string[]): readonly BlindSpot[] {
  const had = definitions.filter(({ kind }) => kinds.includes(kind));
  const seen = new Set(had.flatMap(({ unseenWithout, reveals }) => [unseenWithout, reveals]));
  const spots = definitions.flatMap((one) => {
    const spot = had.includes(one) ? one.unseenWith : one.unseenWithout;
    return spot === undefined || seen.has(spot) ? [] : spot;
  });
  return [
    ...new Set(spots),
    {
      topic: "rare moments",
      sentence:
        "Faults fell where the seed put them: a bug that needs one exact moment may need many seeds, or a simulation.",
    },
  ];
}
