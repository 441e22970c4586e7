// Turns a fault into an action on concrete targets, given the cluster's current state. Pure.
import type { Random } from "../../common/index.js";
import type { FaultAction } from "../faults/actions.js";
import { isStep } from "../faults/definition.js";
import { definitionOf, type Fault, type FaultKinds } from "../faults/index.js";
import type { Planned, PlannedFault } from "../faults/planning.js";
import { assignRoles, groupOfRoles, withRolesResolved, type RoleAssignment } from "../faults/roles.js";
import { resolveGroup, resolveLeader } from "../faults/targets.js";
import type { ClusterView } from "../faults/view.js";

/** Gives a fault the targets of an earlier one of its series, unless it names its own. */
function withTargetsOf(fault: Fault, { action, targets, targetNodes }: Planned): Fault {
  if ("scope" in fault) {
    const { group: _group, scope: _scope, ...rest } = fault;
    return "links" in action ? { ...rest, shape: "custom", links: targets } : fault;
  }
  if ("links" in fault || fault.target.by === "name" || targetNodes === undefined) return fault;
  return { ...fault, target: { by: "name", nodes: targetNodes } };
}

/** Plans the faults of a schedule, and remembers what those of one series have in common. */
export class Planner {
  /** The nodes behind the roles of each series. */
  readonly #casts = new Map<string, RoleAssignment>();
  /** What the first fault of each series did. */
  readonly #first = new Map<string, Planned>();

  constructor(
    private readonly kinds: FaultKinds,
    private readonly random: Random,
  ) {}

  /**
   * Resolves a fault's targets against the view, or says why it cannot start now. Its random choices
   * depend only on `label`, not on when it is planned.
   */
  plan(fault: Fault, label: string, view: ClusterView): PlannedFault {
    const cast = this.#castOf(fault, view);
    if ("type" in cast) return cast;
    const { series = null } = fault;
    const first = series === null || isStep(fault) ? undefined : this.#first.get(series);
    const named = withRolesResolved(fault, cast);
    const targeted = first === undefined ? named : withTargetsOf(named, first);
    const planned = definitionOf(fault, this.kinds).plan(targeted, view, this.random.fork(label));
    if (planned.type === "planned" && series !== null) this.#first.set(series, planned);
    return planned;
  }

  /** Like `plan`. A step leaves alone the nodes that the other steps hold, since each would undo what the other did. */
  planStep(step: Fault, label: string, view: ClusterView, others: readonly FaultAction[]): PlannedFault {
    const held = (action: FaultAction) => ("nodes" in action && action.isRequest !== true ? action.nodes : []);
    const planned = this.plan(step, label, { ...view, isForStep: true });
    const taken =
      planned.type === "planned" && held(planned.action).find((node) => others.flatMap(held).includes(node));
    return taken ? { type: "void", reason: `${taken}: another step is on there`, transient: true } : planned;
  }

  /** Assigns roles when the first fault that names a role begins. */
  #castOf(fault: Fault, view: ClusterView): RoleAssignment | Extract<PlannedFault, { readonly type: "void" }> {
    const group = groupOfRoles(fault);
    if (group === null) return new Map();
    const name = `${group} ${fault.series ?? ""}`;
    const known = this.#casts.get(name);
    if (known !== undefined) return known;
    const layout = resolveGroup(group, view, this.random);
    if (layout.type === "void") return layout;
    const leader = resolveLeader(layout.value, view);
    if (leader.type === "void") return leader;
    const cast = assignRoles(layout.value, leader.value, this.random.fork(`roles ${name}`));
    this.#casts.set(name, cast);
    return cast;
  }
}
