// Faults that change the members of a group, and undo that at their end: they add a spare, remove a member, replace one
// with an empty node, or shrink the group to a single node.
//
// Operators do this to a system under load. The faults find bugs in reconfiguration, such as a removed node that still
// serves, or two majorities that do not overlap. A spare is a node that began outside of the group, and may join it.
//
// This file defines the kinds, and refuses a change that could cost the group its majority. `member-changes.ts` carries
// a change out, and confirms it by the nodes' lists of members. `during-member-change.ts` adds a second fault
// meanwhile.
import type { CapabilityName, Cluster, NodeName } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
import type { Action } from "./actions.js";
import type { ScheduleLimits } from "../check-schedule.js";
import type { NodeControl } from "./node-control.js";
import { planProcessFault, type PlannedFault } from "./planning.js";
import { stayingIn, problemsUnlessThreeMembers, whyNoMajority, type Changing, type ClusterView } from "./view.js";
import { notYet, confirmAll, confirmGathered, type Observation } from "./confirmation.js";
import {
  amidFields,
  planNestedFault,
  problemsOfAmid,
  injectNestedFault,
  type NestedFault,
  type AmidFields,
} from "./during-member-change.js";
import { defineKind, singleNodeRoles, type Draw, subjects } from "./definition.js";
import { optional, whole } from "./fields.js";
import { confirmNewProcess } from "./processes.js";
import { alternatives } from "./phrase.js";

/** A membership change to be planned, with the fields of the kill or partition that may come during it. */
interface WantedChange extends AmidFields {
  readonly how: Changing["how"];
  /** How many members must stay. Default: 2. */
  readonly minMembers?: number;
}

/**
 * Plans a membership change of these nodes. If the change is not possible now, the result is marked as transient,
 * because the obstacle may go away when other changes are undone.
 */
export function planMembers(
  wanted: WantedChange,
  nodes: readonly NodeName[],
  view: ClusterView,
  random: Random,
): PlannedFault {
  const { how, minMembers = 2 } = wanted;
  const notNow = (reason: string): PlannedFault => ({ type: "void", reason, transient: true });
  const names = nodes.join(", ");

  // Only a spare can be added, and only a member that is no spare can be removed or replaced.
  const layout = view.groups.find(({ members, spares = [] }) =>
    nodes.every((node) => (how === "add" ? spares.includes(node) : members.includes(node) && !spares.includes(node))),
  );
  if (layout === undefined) {
    const required = how === "add" ? "spares" : "lasting members";
    return notNow(`the targets ${names} are not ${required} of one group`);
  }
  if (nodes.some((node) => view.changing?.has(node))) return notNow(`${names}: another change is under way there`);
  if (nodes.some((node) => view.lost?.has(node))) return notNow(`${names}: its disk was damaged`);

  // The group must keep a majority, whatever becomes of this change and of those under way.
  const { group } = layout;
  const changing = new Map(view.changing);
  for (const node of nodes) changing.set(node, { how, group });
  const staying = stayingIn(layout, changing);
  if (how !== "add" && staying.length < minMembers)
    return notNow(`group ${group} would have fewer than ${minMembers} members`);
  const danger = whyNoMajority(layout, changing, view.lost ?? new Set());
  if (danger !== null) return notNow(danger);

  const nested = planNestedFault(wanted, layout, staying, view, random);
  if (nested?.type === "void") return nested;
  return planProcessFault(nodes, view, changeMembers({ how, group, nodes }, nested));
}

const lastingFields = {
  for_trials: optional(whole(1), "The change of this fault is undone only after so many further [trials](#trials)."),
};

const sharedByMemberFaults = {
  subject: subjects.maintenance,
  onlyByName: true,
  needsOfSystem: "`membership`",
  tests: ["membership-changes"],
} as const;

/** The capabilities that each kind of nested fault needs. The field `amid` of a change names that kind. */
const needsOfAmid = { kill: ["kill"], partition: ["cut-drop", "cut-stall"] } as const;

/**
 * The parts of a definition that depend on the nested fault, which is the kill or partition during the change. `needs`
 * are the capabilities for the change itself.
 */
const withNestedFault = (kind: string, ...needs: readonly CapabilityName[]) => ({
  needs,
  needsOf: ({ amid }: AmidFields) => [...needs, ...(amid === undefined ? [] : needsOfAmid[amid])],
  countsAs: ({ amid }: AmidFields) => (amid === undefined ? [kind] : [kind, amid]),
  title({ amid, amid_end: isAtEnd }: AmidFields) {
    const half = isAtEnd === true ? "end" : "start";
    return amid === undefined ? kind : `${kind}, ${amid} at its ${half}`;
  },
});

/** What the story adds to the phrase of a change with a nested fault. Empty for any other change. */
function describeNestedFault(faults: readonly AmidFields[]): string {
  const nestedFault = alternatives(faults.map(({ amid }) => amid));
  return nestedFault === "" ? "" : ` (with a ${nestedFault} during the change)`;
}

const problemsOfRemoval = (fault: AmidFields, limits: ScheduleLimits): readonly string[] => [
  ...problemsOfAmid(fault),
  ...problemsUnlessThreeMembers(limits, "at least two members must stay in the group"),
];

// What confirms that the target has left or has joined its group, for docs/fault-kinds.md.
const listedWithoutTarget = "a majority of the remaining members agree on a list of members without the target";
const listedWithTarget = "a majority of the members, including the target, agree on a list of members with the target";

const sharedByRemovals = {
  ...sharedByMemberFaults,
  confirmedOff: listedWithTarget,
  begins: (_: unknown, targets: readonly string[]) => `the removal of ${targets.join(", ")} from the group`,
  ends: (_: unknown, targets: readonly string[]) => `A member again: ${targets.join(", ")}`,
  draw: ({ target }: Draw) => ({ target: target() }),
} as const;

export const memberFaults = [
  defineKind("member-add", {
    fields: { ...amidFields, ...lastingFields },
    ...sharedByMemberFaults,
    description:
      "Adds a spare node to its group, and removes it when the fault ends. The target is `spare`, or the name of a spare.",
    confirmedOn: listedWithTarget,
    confirmedOff: listedWithoutTarget,
    ends: (_, targets) => `A spare again: ${targets.join(", ")}`,
    ...withNestedFault("member-add", "change-members", "spare-nodes"),
    needsOfSystem: "`membership` and a spare node. Give the included store `--set spares=1` and one more node",
    problems: ({ target, ...amid }) =>
      target.by === "spare" || target.by === "name"
        ? problemsOfAmid(amid)
        : ['only a spare can be added: use the target { by: "spare" }'],
    phrase: (faults, { nodes }) => `added ${nodes} to its group${describeNestedFault(faults)}`,
    worksWithoutLoad: true,
    plan: (fault, ...rest) => planMembers({ ...fault, how: "add" }, ...rest),
    draw: ({ target }) => ({ target: target(["spare"]) }),
  }),
  defineKind("member-remove", {
    fields: { ...amidFields, ...lastingFields },
    ...sharedByRemovals,
    description:
      "Removes the target from its group, and adds it again when the fault ends. The node keeps its disk, if the system allows that.",
    confirmedOn: listedWithoutTarget,
    ...withNestedFault("member-remove", "change-members"),
    problems: problemsOfRemoval,
    phrase: (faults, { nodes }) => `removed ${nodes} from its group${describeNestedFault(faults)}`,
    worksWithoutLoad: true,
    plan: (fault, ...rest) => planMembers({ ...fault, how: "remove" }, ...rest),
  }),
  defineKind("member-replace", {
    fields: { ...amidFields, ...lastingFields },
    ...sharedByRemovals,
    description:
      "Removes the target from its group, and then kills it. When the fault ends, the node joins as a new member with an empty disk.",
    confirmedOn: listedWithoutTarget,
    confirmedOff: `${listedWithTarget}, and a new process runs`,
    ...withNestedFault("member-replace", "change-members", "replace-member"),
    problems: problemsOfRemoval,
    phrase: (faults, { nodes }) =>
      `removed and killed ${nodes} in order to add it again with an empty disk${describeNestedFault(faults)}`,
    worksWithoutLoad: true,
    plan: (fault, ...rest) => planMembers({ ...fault, how: "replace" }, ...rest),
  }),
  defineKind("member-shrink", {
    fields: lastingFields,
    ...sharedByRemovals,
    description:
      "Removes all other members of the target's group, so that the target serves alone. When the fault ends, they join again.",
    confirmedOn: "each other member has left, with the same evidence as for `member-remove`",
    confirmedOff: "each other member has joined again, with the same evidence as for `member-remove`",
    needs: ["change-members", "lone-member"],
    plan(_, [kept, ...more], view, random) {
      const group = view.groups.find(({ members }) => members.some((member) => member === kept));
      const others = group?.members.filter((member) => member !== kept) ?? [];
      return more.length > 0 || others.length === 0
        ? { type: "void", reason: "the target must be a single node in a group of two or more", transient: false }
        : planMembers({ how: "remove", minMembers: 1 }, others, view, random);
    },
    draw: ({ target }) => ({ target: target(singleNodeRoles) }),
  }),
] as const;

/** The two halves of the fault: making the change, and undoing it. */
type Half = NestedFault["during"];

/** The action that makes the change at its start and undoes it at its end, with `nested` during one of the two. */
function changeMembers(change: Changing & { readonly nodes: readonly NodeName[] }, nested: NestedFault | null): Action {
  const { how, nodes } = change;
  // The action's `begin` and `end` return only when the nodes list the change. They leave their evidence here, so the
  // confirmations need no further sample.
  const observations: Record<Half, Observation> = { begin: notYet(), end: notYet() };
  /** Whether the system stops a node that is removed. This is known only once the action has been called. */
  let stopsNodes = false;

  const callFor = (half: Half) => async (cluster: Cluster, control: NodeControl) => {
    stopsNodes = control.members.stopsNodes;
    const runSteps = async (): Promise<Observation> => ({
      confirmed: true,
      evidence: await control.changeMembers((changes, isPastDeadline) =>
        half === "begin" ? changes.begin(change, isPastDeadline) : changes.end(nodes, isPastDeadline),
      ),
    });

    const outcome = nested?.during === half ? injectNestedFault(nested, runSteps, cluster, control) : runSteps();
    observations[half] = await outcome;
    if (!observations[half].confirmed)
      throw new Error("Minos could not confirm the second fault, which it injected during the change of members");
    return observations[half].evidence;
  };
  const confirmHalf = (half: Half) => confirmGathered(() => ({ ...observations[half], isFinal: true }));

  // The action lists the links of a nested partition as its own. So no other fault uses them meanwhile, and the
  // executor checks at the end of the run that they deliver again.
  const claimedLinks =
    nested !== null && "links" in nested.action ? { links: nested.action.links, isSeenOnUnusedLinks: () => true } : {};

  return {
    begin: callFor("begin"),
    end: callFor("end"),
    hasSteps: true,
    changes: change,
    // If removed nodes stop, a node that was not added again stays down. Healing the cluster at the end of the run,
    // which only starts and reconnects nodes, does not bring it back.
    outlastsFinalHeal: () => stopsNodes,
    ...claimedLinks,
    confirmOn: () => confirmHalf("begin"),
    confirmOff: ({ last }) =>
      how === "replace" && observations.end.confirmed
        ? confirmAll(confirmHalf("end"), confirmNewProcess(nodes, last))
        : confirmHalf("end"),
  };
}
