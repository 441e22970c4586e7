// Faults that change the members of a group, and undo that at their end. The epochs and members in
// the nodes' statuses confirm both.
import type { MemberChange, NodeName } from "../../cluster/index.js";
import type { Action } from "../actions.js";
import { newestEpoch, seeChange } from "../member-changes.js";
import type { Sample } from "../observe.js";
import { planProcessFault, type PlannedFault } from "../planning.js";
import { stayingIn, whyNoMajority, type Changing, type ClusterView } from "../view.js";
import { watchAll, watchNodes, type Watcher } from "../watcher.js";
import { defineKind, type Draw } from "./definition.js";
import { watchRenewed } from "./processes.js";

const leastMembers = 2;

/** Plans a change of these nodes. It waits while other changes leave no room for it. */
export function planMembers(how: Changing["how"], nodes: readonly NodeName[], view: ClusterView): PlannedFault {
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
  if (how !== "add" && stayingIn(layout, changing).length < leastMembers)
    return no(`group ${group} would have fewer than ${leastMembers} members`);
  const why = whyNoMajority(layout, changing, view.lost ?? new Set());
  if (why !== null) return no(why);
  return planProcessFault(nodes, view, changeMembers({ how, group }, nodes));
}

const common = {
  layer: "processes",
  needs: ["change-members"],
  onlyByName: true,
  needsOfSystem: "`membership`",
  unseenWithout: {
    topic: "changes of members",
    sentence: "No member was added or removed, so reconfiguration was not tested.",
  },
} as const;
const isOut = "a majority of the members report a later epoch without the target";
const isIn = "a majority of the members, and the target among them, report a later epoch with the target";
const leaving = {
  ...common,
  confirmedOff: isIn,
  ends: (_: unknown, targets: readonly string[]) => `A member again: ${targets.join(", ")}`,
  draw: ({ target }: Draw) => ({ target: target() }),
} as const;

export const memberFaults = [
  defineKind(
    "member-add",
    {},
    {
      ...common,
      description:
        "Adds a spare node to its group, and removes it at the end. The target is `spare`, or a spare's name.",
      confirmedOn: isIn,
      confirmedOff: isOut,
      ends: (_, targets) => `A spare again: ${targets.join(", ")}`,
      needs: ["spare-nodes"],
      needsOfSystem: "`membership` with a spare; for the store, `--set spares=1` and one more node",
      problems: ({ target }) =>
        target.by === "spare" || target.by === "name" ? [] : ['only a spare can be added: aim at it by "spare"'],
      plan: (_, nodes, view) => planMembers("add", nodes, view),
      draw: ({ target }) => ({ target: target(["spare"]) }),
    },
  ),
  defineKind(
    "member-remove",
    {},
    {
      ...leaving,
      description: "Removes the target from its group, and adds it again at the end. It keeps running on its disk.",
      confirmedOn: isOut,
      plan: (_, nodes, view) => planMembers("remove", nodes, view),
    },
  ),
  defineKind(
    "member-replace",
    {},
    {
      ...leaving,
      description:
        "Removes the target from its group. Once that is acknowledged, kills it and starts it on an empty disk. At the end, adds it as a new member.",
      confirmedOn: `${isOut}, and a new process runs`,
      plan: (_, nodes, view) => planMembers("replace", nodes, view),
    },
  ),
] as const;

const changeMembers = ({ how, group }: Changing, nodes: readonly NodeName[]): Action => ({
  begin: (_, control) => control.changeMembers((changes, isLate) => changes.begin({ how, group, nodes }, isLate)),
  end: (_, control) => control.changeMembers((changes, isLate) => changes.end(nodes, isLate)),
  hasSteps: true,
  // Only the call knows that the change was acknowledged, and that the disk was wiped.
  callMustSucceed: true,
  looksBefore: { processes: nodes, statuses: true },
  watchOn: ({ last }) => {
    const changed = watchChange(group, nodes, how === "add" ? "add" : "remove", last);
    return how === "replace" ? watchAll({ members: changed, processes: watchRenewed(nodes, last) }) : changed;
  },
  watchOff: (_, beforeHeal) => watchChange(group, nodes, how === "add" ? "remove" : "add", beforeHeal),
});

function watchChange(group: number, nodes: readonly NodeName[], how: MemberChange["how"], before: Sample): Watcher {
  const afterEpoch = newestEpoch(group, before.statuses ?? []);
  return watchNodes(nodes, { statuses: true }, (node, sample) =>
    seeChange({ how, node }, group, sample.statuses ?? [], afterEpoch),
  );
}
