// Lets a hunt go on in spite of the bugs that the user has parked (docs/ci.md#park-an-open-bug).
//
// Each run accepts them as known bugs. The hunt also leaves out the family of faults that a bug's regression repeats, or
// most of its runs would end there.
import { join } from "node:path";
import { familiesOf } from "../../nemesis/index.js";
import { parkedFoldersIn, readPlanFile } from "../../plan/index.js";
import type { KnownBug } from "../../run/index.js";
import { defaultRegressions } from "../repro/regressions/regressions.js";
import { loopedTrialsOf } from "../repro/trials/loop.js";
import type { RealHunt } from "./choices.js";
import { withoutFamilies } from "./opening.js";

type RunOptions = Readonly<Record<string, string>>;

/** Adds the project's regressions to the option `--known-bugs` of a hunt's runs, if a bug is parked there. */
export function withParkedRegressions(options: RunOptions): RunOptions {
  if (parkedFoldersIn(defaultRegressions).length === 0) return options;

  const sources = new Set([...(options["knownBugs"]?.split(",") ?? []), defaultRegressions]);
  return { ...options, knownBugs: [...sources].join() };
}

/** The parked bugs that apply to the system of a hunt. */
export const parkedBugsOf = ({ prepared }: RealHunt): readonly KnownBug[] =>
  prepared.bugs?.filter(({ parked }) => parked !== undefined) ?? [];

/**
 * The hunt without the families that provoke its parked bugs, and their names. It keeps them if the user has chosen the
 * faults, or if no other family would be left.
 */
export function avoidingParkedBugs(hunt: RealHunt): { readonly hunt: RealHunt; readonly avoided: readonly string[] } {
  const provoking = parkedBugsOf(hunt)
    .flatMap(({ link: folder }) => familiesRepeatedBy(folder))
    .flatMap((name) => hunt.families.find((family) => family.name === name)?.standsFor ?? name);
  // The experiments of the opening do not end at a failure, so they stay.
  const avoidable = hunt.families.filter((family) => (family.isNeededForVerdict ?? family.precedesSearch) !== true);
  const avoided = avoidable.map(({ name }) => name).filter((name) => provoking.includes(name));

  const rest = hunt.pinned.nemesis ? null : withoutFamilies(hunt, avoided);
  return rest === null ? { hunt, avoided: [] } : { hunt: rest, avoided };
}

function familiesRepeatedBy(regressionFolder: string): readonly string[] {
  const { earlier, loop } = loopedTrialsOf(readPlanFile(join(regressionFolder, "plan.json")).faults ?? []);
  const repeated = loop?.faults ?? earlier.slice(-1);
  return repeated.flatMap(familiesOf);
}
