// Lists the families of faults that a run was asked for and never came to. The other trials of the run would hide that.
import type { NotTested } from "../../../checker/index.js";
import { trialsOf, type HistoryEvent } from "../../../history/index.js";
import { familiesOf, familyNames, trialsIn, type StoredSchedule } from "../../../nemesis/index.js";

/** Returns one entry that names those families, or none if a fault of each family was seen to take effect. */
export function notTestedFamilies(schedule: StoredSchedule, events: readonly HistoryEvent[]): readonly NotTested[] {
  const begun = trialsOf(events);
  const begunNames = new Set(begun.flatMap(familiesOf));
  const confirmedNames = new Set(begun.filter(({ confirmedKinds }) => confirmedKinds.length > 0).flatMap(familiesOf));
  const planned = [...new Set(trialsIn(schedule).flatMap(familiesOf))];
  const named = schedule.name.split(",").filter((name) => familyNames().includes(name));

  const untried = [
    ["The run ended before any trial of", planned.filter((name) => !begunNames.has(name))],
    ["No fault took effect in the trials of", [...begunNames].filter((name) => !confirmedNames.has(name))],
    // Some kinds exclude each other, such as a power cut and a full disk.
    ["The plan has no trial of", named.filter((name) => !planned.includes(name))],
  ] as const;
  const sentences = untried.flatMap(([clause, names]) => (names.length === 0 ? [] : `${clause} ${names.join(", ")}.`));
  if (sentences.length === 0) return [];

  const missed = named.filter((name) => !begunNames.has(name));
  const advice = missed.length === 0 ? undefined : `--nemesis ${missed.join(",")}`;
  return [{ id: "untried-families", topic: "some families of faults", message: sentences.join(" "), advice }];
}
