// A nemesis as a value: it draws the schedule of a run's faults.
import { messageOf, type JsonValue } from "../history/index.js";
import {
  drawSchedule,
  faultKinds,
  parseFaults,
  presetNames,
  whyNotDrawn,
  type Drawing,
  type Fault,
  type FaultKind,
  type PresetName,
} from "../nemesis/index.js";
import { unknownWord, UsageError } from "./exit-code.js";

export interface Nemesis {
  /** A label for the plan. */
  readonly name: string;
  /** What it draws from. A run must then meet the floors of that preset. */
  readonly mix?: ReturnType<typeof parseNemesis>;
  /** Throws UsageError if it cannot keep the limits. */
  draw(drawing: Drawing): readonly Fault[];
}

/** Parses a preset, or comma-separated kinds of faults. Throws UsageError. */
export function parseNemesis(
  text: string,
  place = "--nemesis: ",
): {
  readonly preset: PresetName;
  readonly kinds: readonly FaultKind[] | null;
} {
  const preset = presetNames.find((name) => name === text);
  if (preset !== undefined) return { preset, kinds: null };
  const known = Object.values(faultKinds).map(({ kind }) => kind);
  const kinds = text.split(",").map((word) => {
    const kind = known.find((name) => name === word);
    if (kind === undefined) throw unknownWord("preset or kind of fault", word, [...presetNames, ...known], place);
    return kind;
  });
  return { preset: "standard", kinds };
}

/** A preset must not quietly go without the faults that set it apart. */
const marksOf: Partial<Record<PresetName, readonly FaultKind[]>> = { all: ["power-cut"], members: ["member-remove"] };

/** Draws from a preset, or from comma-separated kinds of faults. Throws UsageError. */
export function nemesis(name: string): Nemesis {
  const mix = parseNemesis(name);
  const { preset, kinds } = mix;
  const draw = ({ seed, limits }: Drawing): readonly Fault[] => {
    const missing = whyNotDrawn(kinds ?? marksOf[preset] ?? [], limits);
    if (missing.length > 0) throw new UsageError(`--nemesis: ${missing.join("; ")}`, "docs/faults.md has a table");
    return drawSchedule({ ...limits, seed, preset, ...(kinds === null ? {} : { kinds }) });
  };
  return { name, mix, draw };
}

/** Expands a written schedule. This can fail if a mix does not fit into the run. */
export function givenFaults(given: JsonValue, drawing: Drawing): readonly Fault[] {
  try {
    return parseFaults(given, drawing);
  } catch (error) {
    throw new UsageError(`the schedule of faults: ${messageOf(error)}`);
  }
}
