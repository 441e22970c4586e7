// Finds the loop among the trials of a plan file that repeats a failure. candidate.ts describes such a plan.
import * as v from "valibot";
import type { JsonValue } from "../../../history/index.js";
import { parseTrials, type Trial } from "../../../nemesis/index.js";

/** The trials of a plan file. A plan without a loop has only `earlier` ones. */
export interface LoopedTrials {
  readonly earlier: readonly Trial[];
  readonly loop: { readonly times?: number; readonly every_ms?: number; readonly faults: readonly Trial[] } | null;
  /** Only a plan that was edited by hand has trials after its loop. */
  readonly later: readonly Trial[];
}

const loopEntry = v.looseObject({
  composition: v.literal("loop"),
  times: v.exactOptional(v.number()),
  faults: v.pipe(v.array(v.unknown()), v.minLength(1)),
});

export const hasLoop = (list: readonly JsonValue[]): boolean => list.some((entry) => v.is(loopEntry, entry));

/** `list` is the list of trials or of faults in the plan file. */
export function loopedTrialsOf(list: readonly JsonValue[]): LoopedTrials {
  const index = list.findIndex((entry) => v.is(loopEntry, entry));
  const loop = list[index];
  if (!v.is(loopEntry, loop)) return { earlier: parseTrials(list, null), loop: null, later: [] };

  const fields: object = loop;
  return {
    earlier: parseTrials(list.slice(0, index), null),
    loop: { ...fields, faults: parseTrials(loop.faults as JsonValue, null) },
    later: parseTrials(list.slice(index + 1), null),
  };
}

/** The list for a plan file. */
export const listOf = ({ earlier, loop, later }: LoopedTrials): readonly JsonValue[] =>
  [...earlier, ...(loop === null ? [] : [loop]), ...later] as readonly JsonValue[];
