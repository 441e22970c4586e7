// Compares the finds of a hunt with the bugs that were planted in its system.
import type { Summary } from "../../campaign/index.js";
import type { PlantedBug, SetUp } from "./set-ups.js";

export type ScoredFind = Pick<
  NonNullable<Summary["finds"]>[number],
  "summary" | "steps" | "cause" | "site" | "confirmed"
>;

export interface Score {
  readonly finds: number;
  /** How many bugs have a find. No find counts for two bugs. */
  readonly foundBugs: number;
  /** Whether each bug has a find, and there is no further one. */
  readonly isExact: boolean;
  readonly confirmed: number;
  /** How many of the confirmed finds name the guilty fault or statement of a bug first. */
  readonly namingGuilty: number;
}

const hasSignOf = ({ sign }: PlantedBug, { summary, steps, cause, site = "" }: ScoredFind): boolean =>
  sign.test([summary, site, ...steps, ...(cause?.within ?? [])].join("\n"));

/** The most bugs that can each be given a find of their own. */
function countFoundBugs([bug, ...others]: readonly PlantedBug[], finds: readonly ScoredFind[]): number {
  if (bug === undefined) return 0;

  const countWith = (given: ScoredFind): number =>
    1 +
    countFoundBugs(
      others,
      finds.filter((find) => find !== given),
    );
  const counts = finds.filter((find) => hasSignOf(bug, find)).map(countWith);
  return Math.max(countFoundBugs(others, finds), ...counts);
}

function namesGuilty(find: ScoredFind, bugs: readonly PlantedBug[]): boolean {
  const [firstStep = "It needs no fault."] = find.steps;
  const brokenRequests = find.cause?.within.filter((name) => name.startsWith("broken request")) ?? [];
  return bugs.some(
    (bug) => hasSignOf(bug, find) && bug.guilty.test([firstStep, find.site ?? "", ...brokenRequests].join("\n")),
  );
}

export function scoreOf({ bugs, ownBugs }: Pick<SetUp, "bugs" | "ownBugs">, allFinds: readonly ScoredFind[]): Score {
  const finds = allFinds.filter(({ summary }) => ownBugs?.test(summary) !== true);
  const confirmed = finds.filter((find) => find.confirmed);
  const foundBugs = countFoundBugs(bugs, finds);

  return {
    finds: finds.length,
    foundBugs,
    isExact: foundBugs === bugs.length && finds.length === bugs.length,
    confirmed: confirmed.length,
    namingGuilty: confirmed.filter((find) => namesGuilty(find, bugs)).length,
  };
}
