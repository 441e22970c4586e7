// Turns the value of `--nemesis` into a nemesis.
import type { System } from "../cluster/index.js";
import { familyNames, faults, kindsWith, presetNames, type Nemesis } from "../nemesis/index.js";
import { unknownName, UsageError } from "../run/index.js";

/** Reads a preset, or comma-separated kinds of faults of Minos and of the system. Throws UsageError. */
export function nemesisNamed(text: string, system?: System, place = "--nemesis: "): Nemesis {
  if (presetNames.some((name) => name === text)) return faults(text);
  const [kinds, known] = [text.split(","), [...kindsWith(system?.faults).keys()]];
  const family =
    kinds[0] === "explore" ? (kinds.slice(1).find((name) => !familyNames.includes(name)) ?? null) : undefined;
  if (family === null) return faults(...kinds);
  if (family !== undefined) throw unknownName("family of faults", family, familyNames, place);
  const unknown = kinds.find((kind) => !known.includes(kind));
  if (presetNames.some((name) => name === unknown))
    throw new UsageError(
      `${place}the preset ${unknown} cannot be combined`,
      "give one preset, or several kinds of faults",
    );
  if (unknown !== undefined) throw unknownName("preset or kind of fault", unknown, [...presetNames, ...known], place);
  return faults(...kinds);
}
