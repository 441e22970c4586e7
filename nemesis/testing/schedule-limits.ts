// Cluster limits and capabilities for the tests of schedules.
import { nodeNames, type Capabilities, type System } from "../../cluster/index.js";
import { checkSchedule, problemsOfList, type ScheduleLimits } from "../check-schedule.js";
import type { Random } from "../../common/index.js";
import type { JsonValue } from "../../history/index.js";
import { builtInKinds, definitionOf, type BuiltInFault, type Fault } from "../faults/index.js";
import { faults } from "../generators/index.js";
import { parseFaults, parseTrials } from "../parse.js";
import type { ClusterView } from "../faults/view.js";
import { allCapabilities } from "./fake-cluster.js";
import { numbered, numberedStepsOf, type RecordedFault } from "../executors/numbering.js";
import { trialsIn } from "../schedule.js";
import type { Trial } from "../trial.js";
import type { ListedFault } from "../written-list.js";
import { tinySystem } from "../../test/tiny-system/description.js";

/** A system with a leader, which any fault may disturb unless `fields` say otherwise. */
export const systemWith = (fields: Partial<System>): System => ({
  ...tinySystem(),
  electsLeaders: true,
  clockTolerance: { offsetMs: Infinity, drift: 0.2 },
  dataFiles: undefined,
  ...fields,
});

export const problemsOf = problemsOfList;

export function limitsOf(nodeCount = 6, replication = 3, timeLimitMs = 20_000): ScheduleLimits {
  const nodes = nodeNames(nodeCount);
  const groups = Array.from({ length: nodeCount / replication }, (_, group) => ({
    group,
    members: nodes.slice(group * replication, (group + 1) * replication),
  }));
  return {
    system: systemWith({}),
    kinds: builtInKinds(),
    nodes,
    groups,
    timeLimitMs,
    operationTimeoutMs: 500,
    electionTimeoutMs: 500,
    capabilities: allCapabilities,
    upgradeTo: ["2"],
    adminActions: [{ name: "compact", on: "any" }],
  };
}

export const unable = (name: keyof Capabilities): Capabilities => ({
  ...allCapabilities,
  [name]: { able: false, reason: "no such thing here" },
});

export interface Asked extends ScheduleLimits {
  readonly seed: number;
  /** Presets, families or kinds, with commas between them. */
  readonly nemesis: string;
}

/** Draws without the check, which is what the tests are about. */
export const drawnTrials = ({ nemesis, seed, ...limits }: Asked): readonly Trial[] =>
  trialsIn(faults(...nemesis.split(",")).draw(seed, limits));

export type DrawnFault = BuiltInFault & Pick<RecordedFault, keyof RecordedFault>;

/** The faults of the drawn trials, in the flat form in which a history has them. */
export const drawn = (asked: Asked): readonly DrawnFault[] =>
  numbered(drawnTrials(asked))
    .flatMap(numberedStepsOf)
    .map(({ spec }) => spec as DrawnFault);

/** The rules that the drawn trials break. Throws an Error if a plan with them could not be read. */
export const problemsOfDrawn = (asked: Asked): readonly string[] =>
  checkSchedule({ type: "trials", trials: parseTrials(drawnTrials(asked), asked.kinds) }, asked);

export const parseBuiltIn = (list: JsonValue): readonly ListedFault<BuiltInFault>[] =>
  parseFaults(list, builtInKinds()) as readonly ListedFault<BuiltInFault>[];

export const planFault = (fault: Fault, view: ClusterView, random: Random) =>
  definitionOf(fault, builtInKinds()).plan(fault, view, random);
