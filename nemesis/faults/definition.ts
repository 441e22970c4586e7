// What defines a kind of fault, such as `kill` or `partition`. A fault passes through three forms:
//
//   fault        plain data in a plan: { kind: "kill", target: { by: "leader", group: 0 } }
//   definition   one for each kind; its `plan` resolves the target when the fault is due, and creates the action
//   action       injects, confirms and heals the fault at concrete nodes or links (`actions.ts`)
//
// The definition is the only place that knows a kind. The fault's type, parser and JSON Schema, its entry in
// docs/fault-kinds.md, its random draws and its words in the report all follow from it. `packet-loss.ts` is a short
// example, and `index.ts` lists all kinds.
import * as v from "valibot";
import type { LossKind } from "../../checker/index.js";
import type {
  CapabilityName,
  ClockTolerance,
  CutMode,
  GroupLayout,
  NodeName,
  AdminActions,
} from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
import type { ScheduleLimits } from "../check-schedule.js";
import type { PlannedFault } from "./planning.js";
import { resolveTarget } from "./targets.js";
import type { ClusterView } from "./view.js";
import type { PartitionShape } from "./partition-shapes.js";
import { object, target, type Frozen, type Target } from "./fields.js";
import type { PhraseParts } from "./phrase.js";

/** The first few targets, for a sentence about a fault. */
export const listTargets = (targets: readonly string[]): string => targets.slice(0, 4).join(", ");

/** The part of the cluster that a kind of fault acts on. */
export type Layer = "links" | "clocks" | "clients" | "processes";

/** The headings under which the docs list the standard kinds, in their order. Each layer has one. */
export const subjects = {
  processes: "Processes",
  links: "Links between nodes",
  disks: "Disks and files",
  clocks: "Clocks",
  clients: "Clients and their load",
  maintenance: "Members, versions and admin actions",
} as const satisfies Record<Layer | "disks" | "maintenance", string>;

/**
 * The ids of the weaknesses that only a fault can expose. `run/judge/not-tested/` describes each, and decides whether
 * the faults of a run have really tested it. An extension may bring further ones under `notTested`.
 */
export type TestedByFault =
  | "recovery-from-disk"
  | "missing-fsyncs"
  | "torn-writes"
  | "unsynced-names"
  | "paused-leaders"
  | "partitions"
  | "late-messages"
  | "clock-skew"
  | "full-disks"
  | "damaged-disks"
  | "membership-changes"
  | "crash-points"
  | "failed-writes"
  | "failed-syncs"
  | "failed-reads"
  | "broken-connections";

/** The fields of a fault other than its kind. */
type FieldsOf<F> = F extends unknown ? Omit<F, "kind"> : never;

/** Something that shrinking can remove from a fault, as it removes the crash point and leaves a plain kill. */
export interface FaultDetail {
  /** For example "crash point". */
  readonly name: string;
  /** The fault without this detail. It may be of another kind, and keeps all fields that are not those of its kind. */
  readonly simpler: { readonly kind: string };
}

export interface FaultDefinition<F extends { readonly kind: string } = { readonly kind: string }> {
  readonly kind: F["kind"];
  /** Parses a fault of this kind. */
  readonly schema: v.GenericSchema<unknown, F>;
  readonly layer: Layer;

  // The words for the kind, in the docs and in reports.

  /**
   * What the fault does, for docs/fault-kinds.md. A bug report quotes this text too, but leaves out each later sentence
   * that names a field, and a closing "See …" (`reports/issue.ts`). So the other sentences must make sense alone.
   */
  readonly description: string;
  /** What confirms its start. It completes "Minos counts the fault as begun when" in docs/fault-kinds.md. */
  readonly confirmedOn: string;
  /** What confirms its end. It completes "Minos counts it as ended when" in docs/fault-kinds.md. */
  readonly confirmedOff: string;
  /** The heading under which the docs list the kind, such as one of `subjects`. Default: that of its layer. */
  readonly subject?: string;
  /** The fault's title in the report. Default: its kind. */
  title?(fault: F): string;
  /** Describes the fault's start in the account of a violation. Default: kind and targets. */
  begins?(fault: F, targets: readonly string[]): string;
  /** Describes the fault's end in the account of a violation. Default: "The KIND ends". */
  ends?(fault: F, targets: readonly string[]): string;
  /**
   * What follows "Minos" in the story of a violation, as in "paused n1 for 500 ms". `faults` are those of this kind that
   * are told as one. Default, also for the result undefined: "injected", with the title, the nodes and the length.
   */
  phrase?(faults: readonly F[], parts: PhraseParts): string | undefined;
  /**
   * The fault does not strike when it is requested. A crash point, for example, waits until its node makes a certain
   * call. So the story gives a range of time, from the request to the exit of the nodes.
   */
  readonly strikesLater?: true;

  // What it means to the judge.

  /**
   * The weaknesses that such a fault can expose. The verdict calls a weakness tested only if the run also had the
   * situation in which it would show.
   */
  readonly tests?: readonly (TestedByFault | (string & {}))[];
  /**
   * The kinds that this fault counts as, when Minos asks which weaknesses a run has tested, or which faults the
   * system's documentation warns of. For example, a `kill-after` also counts as a `kill`. Default: only its own kind.
   */
  countsAs?(fault: F): readonly string[];
  /**
   * The fault only makes its targets slow. It therefore stretches an election or a catch-up, and never counts as having
   * interrupted one (`../transitions/counts.ts`).
   */
  readonly onlySlows?: true;
  /** The fault does only what any scheduler may do to a program, so it cannot explain a misbehaviour. */
  readonly actsLikeScheduler?: true;
  /**
   * How many nodes the fault asks for an admin action, before it does anything else. An action that one node has
   * acknowledged must have its effect (`run/execute/collectors/missing-effects.ts`). Default: 0.
   */
  nodesAskedForAction?(targets: readonly string[]): number;
  /**
   * The fault takes its targets out without ending their processes, by pausing them or by cutting them off. So they have
   * to catch up when it ends (`../transitions/watch.ts`).
   */
  readonly outage?: "pause" | "cut";
  /**
   * What the fault takes away although the processes of its targets still run. Test strength excuses the time-outs of
   * the clients that this leaves without a quorum (`checker/strength/quorum.ts`).
   */
  readonly takesAway?: LossKind;
  /** The fault harms the disks of its targets, which may then refuse to serve for good. */
  readonly damagesDisks?: true;
  /** Whether the fault begins by sending the system's stop signal, with which a shutdown starts. */
  sendsStopSignal?(fault: F): boolean;

  // What it needs.

  /** The capabilities without which this kind counts as unsupported, and is not drawn. */
  readonly needs: readonly CapabilityName[];
  /** What a `System` must have to get this fault. It completes "The system needs" in docs/fault-kinds.md. */
  readonly needsOfSystem?: string;
  /** The capabilities that one fault needs, if they depend on its fields. */
  needsOf?(fault: F): readonly CapabilityName[];
  /** Kinds that cannot be in the same run on real nodes, with the reason. */
  readonly excludes?: Readonly<Record<string, string>>;
  /** Returns a sentence for each conflict between the fault's fields, or between the fault and the cluster. */
  problems?(fault: F, limits: ScheduleLimits): readonly string[];
  /** The fault takes effect, and both its start and its end are confirmed, while the clients send nothing. */
  readonly worksWithoutLoad?: true;
  /** Whether a fault that needs operations to take effect can be seen to end without any. */
  endsWithoutLoad?(fault: F): boolean;

  // How it is carried out.

  /** Resolves the action and its targets in the cluster's current state. */
  plan(fault: F, view: ClusterView, random: Random): PlannedFault;
  /** How long the action works before the fault itself takes effect. Default: 0. */
  beginsAfterMs?(fault: F): number;
  /** Whether the fault should depose the leader if it lasts. */
  unseatsLeader?(fault: F): boolean;
  /**
   * Whether a later step of an exact sequence may act on the same links or nodes while this fault is on.
   *
   * Two steps with the same targets would normally undo each other, so the later one is skipped. But a fault inside a
   * stretched catch-up must hit the very link that is slow, and a fault during a shutdown the very node that is stopping:
   *
   *   slow link   |----------------------------------|        terminate   |------------------|
   *   cut               |------|      |------|                kill           |---------------|
   *
   * The later step then *overlays* the earlier one. The earlier step does not end before it. And since the end of a cut
   * or a restart also removes a delay, a step that slows its targets is injected anew (`../executors/exact-sequence.ts`).
   */
  mayBeOverlaidBy?(fault: F, later: { readonly kind: string }): boolean;

  // How it is shrunk.

  /**
   * What the fault does beyond a simpler one, which a failure may not need. `targets` are all nodes that the fault has hit.
   * Default: it is as simple as can be.
   */
  detailsOf?(fault: F, targets: readonly string[]): readonly FaultDetail[];

  // How it is drawn.

  /** Draws one fault, for presets and `--nemesis KIND`. A kind without this occurs only in plans that list it. */
  draw?(from: Draw): FieldsOf<F>;
  /** The kind is drawn only if someone names it, and so never for the preset `varied`. */
  readonly onlyByName?: true;
  /** The kind is confirmed quickly enough to flap, that is, to be turned on and off in quick succession. */
  readonly canFlap?: true;
  /**
   * Whether such a fault may take out so many members at once that the rest are no majority, whatever its target is.
   * Default: the size of its target decides.
   */
  readonly takesMajority?: boolean;
  /**
   * Whether the fault is drawn for a whole group that has these tiers, and not only for each tier (`../draw/tiers.ts`).
   * Default: true.
   */
  concernsWholeGroup?(fault: F, tiers: readonly GroupLayout[]): boolean;
  /**
   * Set if a platform such as Kubernetes, and not Minos, sets the pace of the fault. The value is a guess at the time
   * that the platform takes beyond the step's `for_ms`, which may be 0 (`../draw/estimates.ts`).
   */
  readonly platformMs?: number;
}

/**
 * How a target picks nodes within a group, such as "leader" or "minority". This is not the `Role` of `roles.ts`, which
 * is a placeholder for one node.
 */
export type Role = Extract<Target, { readonly group: unknown }>["by"];
/**
 * The roles that mean one node. With such a target the rest of the group still answers, so the traffic that confirms
 * the fault keeps flowing.
 */
export const singleNodeRoles = ["leader", "follower"] as const satisfies readonly Role[];

/** The inputs for drawing one fault. */
export interface Draw {
  /** The group that the fault is to disturb. */
  readonly group: number;
  readonly members: readonly NodeName[];
  readonly random: Random;
  /** The admin actions that the system offers, such as a compaction. */
  readonly adminActions: AdminActions["offered"];
  /** How wrong the system allows its clocks to be. */
  readonly clockTolerance?: ClockTolerance | undefined;
  /** Draws one of the modes of a cut that the preset allows in this run. */
  readonly mode: () => CutMode;
  /** Draws one of the shapes of a partition that the preset allows in this run. */
  readonly shape: () => PartitionShape;
  /**
   * Draws a whole number between the value that disturbs the system least (`mild`) and the one that disturbs it most
   * (`rough`). Either may be the greater. The preset `varied` fixes one roughness between the two for a whole run, and
   * the number is then near the value of that roughness.
   */
  readonly between: (mild: number, rough: number) => number;
  /** Draws a target whose role is among `possible`. It prefers the roles that the preset allows in this run. */
  readonly target: (possible?: readonly Role[]) => Target;
}

/** What each fault with a `target` has. */
export type TargetedFault<K extends string = string> = { readonly kind: K; readonly target: Target };
type FaultOf<K extends string, E extends v.ObjectEntries> = TargetedFault<K> &
  Frozen<v.InferOutput<v.StrictObjectSchema<E, undefined>>>;

/** What `defineKind` takes. It adds the schema, and resolves the `target` before it calls `plan`. */
interface TargetedDefinition<F extends TargetedFault> extends Omit<
  FaultDefinition<F>,
  "kind" | "schema" | "plan" | "layer"
> {
  /** Default: `processes`. */
  readonly layer?: Layer;
  /** Creates the action. `nodes` are those that the fault's target means now. */
  readonly plan: (fault: F, nodes: readonly NodeName[], view: ClusterView, random: Random) => PlannedFault;
}

/** Defines a kind of fault that has a `target`, and perhaps further `fields`. */
// oxlint-disable-next-line typescript/no-generated-empty-object-type -- by default, a kind has no further fields.
export function defineKind<const K extends string, E extends v.ObjectEntries = Record<never, never>>(
  kind: K,
  { fields, ...definition }: { readonly fields?: E } & TargetedDefinition<FaultOf<K, E>>,
): FaultDefinition<FaultOf<K, E>> {
  const schema = object({ kind: v.literal(kind), target, ...fields });
  const plan = (fault: FaultOf<K, E>, view: ClusterView, random: Random): PlannedFault => {
    const nodes = resolveTarget(fault.target, view, random);
    if (nodes.type === "void") return nodes;

    const planned = definition.plan(fault, nodes.value, view, random);
    return planned.type === "void" ? planned : { ...planned, targetNodes: nodes.value };
  };

  // The compiler cannot infer the output of a schema with generic entries.
  return { layer: "processes", ...definition, kind, schema, plan } as unknown as FaultDefinition<FaultOf<K, E>>;
}
