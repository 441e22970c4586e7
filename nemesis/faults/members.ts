// Faults that change the members of a group, and undo that at their end. The nodes' lists of members confirm both.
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
import { defineKind, singleNodeRoles, type Draw } from "./definition.js";
import { confirmNewProcess } from "./processes.js";

interface Wanted extends AmidFields {
  readonly how: Changing["how"];
  /** So many members must stay. Default: 2. */
  readonly minMembers?: number;
}

/** Plans a change of these nodes. It waits while other changes leave no room for it. */
export function planMembers(wanted: Wanted, nodes: readonly NodeName[], view: ClusterView, random: Random) {
  const { how, minMembers = 2 } = wanted;
  const no = (reason: string, transient = true): PlannedFault => ({ type: "void", reason, transient });
  const names = nodes.join(", ");
  const layout = view.groups.find(({ members, spares = [] }) =>
    nodes.every((node) => (how === "add" ? spares.includes(node) : members.includes(node) && !spares.includes(node))),
  );
  if (layout === undefined) return no(`${names}: not ${how === "add" ? "spares" : "lasting members"} of one group`);
  if (nodes.some((node) => view.changing?.has(node))) return no(`${names}: another change is under way there`);
  if (nodes.some((node) => view.lost?.has(node))) return no(`${names}: its disk was damaged`);
  const { group } = layout;
  const changing = new Map([...(view.changing ?? []), ...nodes.map((node) => [node, { how, group }] as const)]);
  if (how !== "add" && stayingIn(layout, changing).length < minMembers)
    return no(`group ${group} would have fewer than ${minMembers} members`);
  const why = whyNoMajority(layout, changing, view.lost ?? new Set());
  if (why !== null) return no(why);
  const amid = planNestedFault(wanted, layout, stayingIn(layout, changing), view, random);
  if (amid?.type === "void") return amid;
  return planProcessFault(nodes, view, changeMembers({ how, group, nodes }, amid));
}

const common = { onlyByName: true, needsOfSystem: "`membership`", tests: ["membership-changes"] } as const;
const needsOfAmid = { kill: ["kill"], partition: ["cut-drop", "cut-stall"] } as const;
/** Shared by the kinds with `amidFields`. */
const disturbable = (kind: string, ...needs: readonly CapabilityName[]) => ({
  needs,
  needsOf: ({ amid }: AmidFields) => [...needs, ...(amid === undefined ? [] : needsOfAmid[amid])],
  countsAs: ({ amid }: AmidFields) => (amid === undefined ? [kind] : [kind, amid]),
  title: ({ amid, amid_end: isAtEnd }: AmidFields) =>
    amid === undefined ? kind : `${kind}, ${amid} at its ${isAtEnd === true ? "end" : "start"}`,
});
const problemsOfRemoval = (fault: AmidFields, limits: ScheduleLimits): readonly string[] => [
  ...problemsOfAmid(fault),
  ...problemsUnlessThreeMembers(limits, "two members must stay"),
];
const isOut = "a majority of the remaining members list the same members, without the target";
const isIn = "a majority of the members, and the target among them, list the same members, with the target";
const leaving = {
  ...common,
  confirmedOff: isIn,
  begins: (_: unknown, targets: readonly string[]) => `the removal of ${targets.join(", ")} from the group`,
  ends: (_: unknown, targets: readonly string[]) => `A member again: ${targets.join(", ")}`,
  draw: ({ target }: Draw) => ({ target: target() }),
} as const;

export const memberFaults = [
  defineKind("member-add", {
    fields: amidFields,
    ...common,
    description: "Adds a spare node to its group, and removes it at the end. The target is `spare`, or a spare's name.",
    confirmedOn: isIn,
    confirmedOff: isOut,
    ends: (_, targets) => `A spare again: ${targets.join(", ")}`,
    ...disturbable("member-add", "change-members", "spare-nodes"),
    needsOfSystem: "`membership` with a spare; for the store, `--set spares=1` and one more node",
    problems: ({ target, ...amid }) =>
      target.by === "spare" || target.by === "name"
        ? problemsOfAmid(amid)
        : ['only a spare can be added: aim at it by "spare"'],
    plan: (fault, ...rest) => planMembers({ ...fault, how: "add" }, ...rest),
    draw: ({ target }) => ({ target: target(["spare"]) }),
  }),
  defineKind("member-remove", {
    fields: amidFields,
    ...leaving,
    description:
      "Removes the target from its group, and adds it again at the end. It keeps its disk, if the system allows that.",
    confirmedOn: isOut,
    ...disturbable("member-remove", "change-members"),
    problems: problemsOfRemoval,
    plan: (fault, ...rest) => planMembers({ ...fault, how: "remove" }, ...rest),
  }),
  defineKind("member-replace", {
    fields: amidFields,
    ...leaving,
    description:
      "Removes the target from its group. Once that is confirmed, kills it. At the end, adds it as a new member with an empty disk.",
    confirmedOn: isOut,
    confirmedOff: `${isIn}; a new process runs`,
    ...disturbable("member-replace", "change-members", "replace-member"),
    problems: problemsOfRemoval,
    plan: (fault, ...rest) => planMembers({ ...fault, how: "replace" }, ...rest),
  }),
  defineKind("member-shrink", {
    ...leaving,
    description:
      "Removes all other members of the target's group, so that the target serves alone. At the end, adds them again.",
    confirmedOn: "as `member-remove`, for each other member",
    confirmedOff: "as `member-remove`, for each other member",
    needs: ["change-members", "lone-member"],
    plan(_, [kept, ...more], view, random) {
      const own = view.groups.find(({ members }) => members.some((one) => one === kept));
      const others = own?.members.filter((one) => one !== kept) ?? [];
      return more.length > 0 || others.length === 0
        ? { type: "void", reason: "the target must be one member of a larger group", transient: false }
        : planMembers({ how: "remove", minMembers: 1 }, others, view, random);
    },
    draw: ({ target }) => ({ target: target(singleNodeRoles) }),
  }),
] as const;

function changeMembers(change: Changing & { readonly nodes: readonly NodeName[] }, amid: NestedFault | null): Action {
  const { how, nodes } = change;
  // Each change is confirmed before the next step, so only the calls have the evidence.
  const observations: Record<NestedFault["during"], Observation> = { begin: notYet(), end: notYet() };
  let stopsNodes = false;
  const carryOut = (half: NestedFault["during"]) => async (cluster: Cluster, control: NodeControl) => {
    stopsNodes = control.members.stopsNodes;
    const work = async (): Promise<Observation> => ({
      confirmed: true,
      evidence: await control.changeMembers((changes, isPastDeadline) =>
        half === "begin" ? changes.begin(change, isPastDeadline) : changes.end(nodes, isPastDeadline),
      ),
    });
    observations[half] = await (amid?.during === half ? injectNestedFault(amid, work, cluster, control) : work());
    if (!observations[half].confirmed) throw new Error("the fault during the change was not confirmed");
    return observations[half].evidence;
  };
  const watch = (half: NestedFault["during"]) => confirmGathered(() => ({ ...observations[half], isFinal: true }));
  return {
    begin: carryOut("begin"),
    end: carryOut("end"),
    hasSteps: true,
    changes: change,
    // A stopped node that was not added again need not answer.
    outlastsFinalHeal: () => stopsNodes,
    // No other fault may use these links meanwhile, and the final heal must see them deliver.
    ...(amid !== null && "links" in amid.action ? { links: amid.action.links, isSeenOnUnusedLinks: () => true } : {}),
    confirmOn: () => watch("begin"),
    confirmOff: ({ last }) =>
      how === "replace" && observations.end.confirmed
        ? confirmAll(watch("end"), confirmNewProcess(nodes, last))
        : watch("end"),
  };
}
