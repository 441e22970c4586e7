// The preset `explore`: the faults of one run of a hunt in real nodes. A run takes only some families of faults, since
// a constant mix lets one kind repair what another has broken (Groce et al., "Swarm Testing", 2012).
import type { GroupLayout } from "../../../cluster/index.js";
import { createRandom, type Random } from "../../../common/index.js";
import type { ScheduleLimits } from "../../check-schedule.js";
import { connectionFaults } from "../../faults/client-control.js";
import type { Fault } from "../../faults/index.js";
import { withoutLeader } from "../../faults/leaderless.js";
import { maxFaults } from "../../parse.js";
import type { Nemesis } from "../nemesis.js";
import { ofClocks } from "./clocks.js";
import { canDo, droppableAfter, requirementsBeyondPace } from "./common.js";
import { ofConnections } from "./connections.js";
import { fitToSystem, Round } from "./deep.js";
import { Sequence } from "./sequences.js";
import { byTiers } from "./tiers.js";

/** Draws one round of a family. Each inner list is one fault, or the steps of one sequence. */
type Draw = (limits: ScheduleLimits, group: GroupLayout, number: number, random: Random) => (readonly Fault[])[];

/** The rounds of `deep` take turns with their faults and admin actions. A short run gets through few, so it begins at any. */
const differentRounds = 6;

const ofDeep =
  (part: "whileServing" | "inAdminActions" | "inRecovery" | "atWatchers"): Draw =>
  (limits, group, lap, random) => {
    const number = part === "atWatchers" ? lap : random.integer(0, differentRounds - 1);
    return fitToSystem(new Round(limits, group, number, random)[part](), limits, group, random).map((one) => [one]);
  };

/** These take about as long as a round of one of the other families. */
const sequencesPerRound = 3;

const ofSteps =
  (part: "absence" | "churn" | "change"): Draw =>
  (limits, group, number, random) => {
    // Two members serve only together, so neither can be away while the other goes on.
    if (group.members.length < 3 || (part === "change" && !limits.capabilities["change-members"].able)) return [];
    return Array.from({ length: sequencesPerRound }, (_, at) => {
      const steps = new Sequence(limits, group, `${part} ${number}.${at} of ${group.group}`, random)[part]();
      return limits.system.electsLeaders === false ? withoutLeader(steps, group, random) : steps;
    }).filter(({ length }) => length > 0);
  };

const ofClients: Draw = (limits, group, _, random) =>
  random.shuffle(connectionFaults).flatMap((kind) => {
    const fault = ofConnections(kind, group.members, 1_000);
    return canDo(fault, limits) ? [[fault]] : [];
  });

const families = [
  { name: "absence", weight: 4, restarts: false, draw: ofSteps("absence") },
  { name: "churn", weight: 5, restarts: false, draw: ofSteps("churn") },
  { name: "member-changes", weight: 1, restarts: true, draw: ofSteps("change") },
  { name: "crash-points", weight: 1.5, restarts: true, draw: ofDeep("whileServing") },
  { name: "admin-actions", weight: 1.5, restarts: true, draw: ofDeep("inAdminActions") },
  { name: "recovery", weight: 1.5, restarts: true, draw: ofDeep("inRecovery") },
  { name: "connections", weight: 1, restarts: false, draw: ofClients },
  { name: "clocks", weight: 1, restarts: false, draw: ofClocks },
  // Only a load with watchers can take this one, and little else changes what they see.
  { name: "compactions", weight: 30, restarts: true, draw: ofDeep("atWatchers") },
] as const;
export const familyNames: readonly string[] = families.map(({ name }) => name);

const roundOf = (draw: Draw, ...[limits, group, number, random]: Parameters<Draw>) =>
  byTiers(limits, group, random, (own, tier, ofTier) => draw(own, tier, number, ofTier));

/** The families of faults that a test can take. A weight says how often one is worth a run, and `restarts` that its faults wait for a start. */
export const exploredFamilies = (limits: ScheduleLimits): readonly Omit<(typeof families)[number], "draw">[] =>
  families.filter(({ draw }) => limits.groups.some((one) => roundOf(draw, limits, one, 0, createRandom(0)).length > 0));

/** No system gets through a fault, or through a sequence, faster than this. So the list outlasts the time limit. */
const minMs = 400;
/** The time limit does not drop the first faults, so that a slow system gets some too. */
const requiredFaults = 3;

/** Without `names`, the seed draws one or two families. */
export const explore = (...names: readonly string[]): Nemesis => ({
  name: ["explore", ...names].join(","),
  description: `The faults of one run of a [hunt](hunt.md). The seed draws some of the families ${familyNames.map((name) => `\`${name}\``).join(", ")}; \`explore,churn\` names them.`,
  timeLimitMs: 60_000,
  drawsThresholds: true,
  requirementsBeyond: requirementsBeyondPace,
  draw(seed, limits) {
    const random = createRandom(seed, "nemesis");
    const able = exploredFamilies(limits);
    const unable = names.find((name) => !able.some((one) => one.name === name));
    if (unable !== undefined || able.length === 0)
      throw new Error(
        `--nemesis explore: this test cannot take ${unable ?? "any fault"}; it can take ${able.map(({ name }) => name).join(", ") || "more with three nodes"}`,
      );
    const drawn = () => random.pickWeighted(able.map(({ name, weight }) => [name, weight] as const));
    const chosen = names.length > 0 ? names : [drawn(), drawn()];
    const taken = families.filter(({ name }) => chosen.includes(name));
    const units: (readonly Fault[])[] = [];
    for (let round = 0; units.length * minMs < limits.timeLimitMs && units.flat().length < maxFaults / 2; round += 1) {
      const group = limits.groups[round % limits.groups.length];
      const lap = Math.floor(round / limits.groups.length);
      if (group === undefined) break;
      // The families take turns within a round, because a slow system may not get through one.
      const placed = taken
        .map(({ name, draw }) => roundOf(draw, limits, group, lap, random.fork(`${name} ${round}`)))
        .flatMap((all) => all.map((unit, at) => ({ unit, place: at / all.length })));
      units.push(...placed.toSorted((one, other) => one.place - other.place).map(({ unit }) => unit));
    }
    const faults = units.flat().map(({ droppable: _droppable, ...one }) => one);
    // A run that was to test crash points is unknown without one.
    const required = Math.max(requiredFaults, 1 + faults.findIndex(({ kind }) => kind === "crash-point"));
    return { timing: "paced", faults: droppableAfter(required, faults) };
  },
});
