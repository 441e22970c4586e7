// The runs of a simulated hunt leave no files. So the hunt makes the first run of each find and of each kind of suspect again,
// perhaps shrinks it, and records here which files it has kept.
import * as v from "valibot";

const text = v.string();
const size = v.object({ faults: v.number(), operations: v.number() });

export const keptRunSchema = v.object({
  /** The folder of the stored run. It is absent until the shrinking has ended. */
  directory: v.optional(text),
  /** The replay file, with the sentence of its verdict, and the size of the run before and after shrinking. A suspect has none. */
  replay: v.optional(
    v.object({
      file: text,
      summary: text,
      found: size,
      shrunk: size,
      /** Only for a Maelstrom program: of `runs` runs with other timings, `shown` had a violation too. */
      variations: v.optional(v.object({ shown: v.number(), runs: v.number() })),
    }),
  ),
  /** Absent if the run was not shrunk. */
  shrinking: v.optional(
    v.object({
      end: v.picklist(["under way", "done", "out of time", "interrupted"]),
      tried: v.number(),
      elapsed_ms: v.number(),
      /** The error of a smaller run that came to no verdict. */
      unjudged: v.optional(text),
    }),
  ),
  /** What the report of the stored run tells. */
  promise: v.optional(text),
  story: v.optional(text),
  /** One sentence for each fault of the run, if they are few. */
  steps: v.optional(v.array(text)),
  /** Only for a Maelstrom program: a line for each operation and each fault of the run, if they are few. */
  timeline: v.optional(v.array(text)),
  /** Why the run could not be kept. */
  error: v.optional(text),
});

export type KeptRun = Readonly<v.InferOutput<typeof keptRunSchema>>;

/** Converts the paths of a kept run. A record has them relative to its folder, so that the results can be moved. */
export function withPaths(kept: KeptRun, convert: (path: string) => string): KeptRun {
  const { directory, replay } = kept;
  return {
    ...kept,
    ...(directory !== undefined && { directory: convert(directory) }),
    ...(replay !== undefined && { replay: { ...replay, file: convert(replay.file) } }),
  };
}
