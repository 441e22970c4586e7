// Learns the crash points of a system while it runs, and chooses the least tried one.
import type { Cluster, NodeName, Point, System } from "../../../cluster/index.js";
import type { Fault } from "../index.js";
import { getOrCreate } from "../../../checker/index.js";
import type { PointMemory } from "./memory.js";
import { isCallError, occasionOf, type PointSpec } from "./wait-at-point.js";
import { failureModeName, failureModes } from "./failure-modes.js";

/** What a node did when it came to a point. A point of one occasion may never come in another. */
export type Occasion = "serving" | "start" | `operation ${string}`;

export interface KnownPoint {
  readonly point: Point;
  /** How often it was reported on each occasion. An interceptor reports a busy point only now and then. */
  readonly visits: Map<Occasion, number>;
  /** The tiers whose nodes have come to it. Undefined stands for all nodes of a system without tiers. */
  readonly tiers: Set<string | undefined>;
  injections: number;
}

/** A point that came less often while nodes served is not worth a wait. */
const minVisits = 3;
/** A wait in vain counts as so many tries. */
const triesPerMiss = 3;
/** A point that was awaited in vain so much more often than it came is no longer due for each way. */
const maxMisses = 2;

export const isLogPoint = (point: Point): boolean => point.startsWith("log ");
const isDefault = ({ visits }: KnownPoint): boolean => (visits.get("serving") ?? 0) >= minVisits;
const isOnlyOfAdminActions = ({ visits }: KnownPoint): boolean => !visits.has("serving") && !visits.has("start");
const fileOf = (point: Point): string => point.slice(point.indexOf(" ") + 1);

/** The regular expression of a pattern in which `*` matches any text. */
export const regexSourceOfGlob = (pattern: string): string =>
  pattern.replaceAll(/[\\^$.+?()[\]{}|]/g, String.raw`\$&`).replaceAll("*", ".*");

export const matches = (point: Point, pattern: string | undefined): boolean =>
  pattern === undefined ? !isLogPoint(point) : new RegExp(`^${regexSourceOfGlob(pattern)}$`).test(point);

function add<Key>(counts: Map<Key, number>, key: Key): void {
  counts.set(key, (counts.get(key) ?? 0) + 1);
}

export class PointCoverage {
  /** The ways in which faults have selected their points, by their labels. */
  readonly selections = new Map<string, { readonly isAtFile: boolean; readonly hasHit: boolean }>();
  readonly #points = new Map<Point, KnownPoint>();
  /** A node without an entry serves. */
  readonly #occasions = new Map<NodeName, Occasion>();
  /** The points of each occasion, in the order in which they first came there. */
  readonly #watched = new Map<Occasion, Set<KnownPoint>>([["serving", new Set()]]);
  /** The tiers of which a start was watched. */
  readonly #restarted = new Set<string | undefined>();
  readonly #tries = new Map<string, number>();
  readonly #misses = new Map<string, number>();

  constructor(
    cluster: Pick<Cluster, "interceptors" | "onEvent">,
    readonly memory: PointMemory,
    readonly tiers: NonNullable<System["services"]> = {},
  ) {
    if (cluster.interceptors === undefined) return;
    cluster.onEvent((event) => {
      if (event.type !== "started") return;
      this.enter(event.node, "start");
      this.#restarted.add(tiers[event.node]);
    });
    cluster.interceptors.listen(({ type, node, point }) => {
      if (type !== "seen") return;
      const known = this.#known(point);
      const occasion = this.#occasions.get(node) ?? "serving";
      add(known.visits, occasion);
      known.tiers.add(tiers[node]);
      memory.note(point, occasion);
      if (node in tiers) memory.note(point, `tier ${tiers[node]}`);
      this.#watched.get(occasion)?.add(known);
    });
  }

  /** All points so far, in the order in which they first came. */
  get points(): readonly Readonly<KnownPoint>[] {
    return [...this.#points.values()];
  }

  /** The files of the points so far that match, as their names have them. */
  filesAt(pattern: string): readonly string[] {
    const points = [...this.#points.keys()].filter((point) => !isLogPoint(point) && matches(point, pattern));
    return [...new Set(points.map(fileOf))];
  }

  #known(point: Point): KnownPoint {
    return getOrCreate(this.#points, point, () => ({ point, visits: new Map(), tiers: new Set(), injections: 0 }));
  }

  /** The node's points belong to this occasion from now on. */
  enter(node: NodeName, occasion: Occasion): void {
    this.#occasions.set(node, occasion);
    if (!this.hasWatched(occasion)) this.#watched.set(occasion, new Set());
  }

  /** No node says when it has caught up, so an occasion lasts until the next fault. */
  markAllServing(): void {
    this.#occasions.clear();
  }

  hasWatched(occasion: Occasion): boolean {
    return this.#watched.has(occasion);
  }

  /** Whether neither this run nor an earlier one has injected the fault's way at the point. */
  #isDue(spec: PointSpec, point: Point): boolean {
    const misses = this.#misses.get(`${occasionOf(spec)}, ${point}`) ?? 0;
    return !this.memory.hasTried(spec, point) && misses < this.#known(point).injections + maxMisses;
  }

  /** Gives the fault a way that some point has not had yet. Among those, cuts come first if it allows them. */
  chooseFailureMode(given: Omit<PointSpec, "how">, tier?: string): PointSpec {
    const offers = failureModes
      .filter(({ power_cut: cutsPower }) => cutsPower !== true || given.power_cut === true)
      .filter(({ point }) => point === undefined || (given.point?.startsWith(point.slice(0, -1)) ?? true))
      .map((way) => {
        const spec = { ...given, power_cut: false, ...way, ...(given.point !== undefined && { point: given.point }) };
        const points = this.#comeOn(occasionOf(spec), spec.point, tier);
        const isDue = points.some((point) => this.#isDue(spec, point));
        // The first reason that holds is the rank. A node that writes only through mmap has no point, and still gets cuts.
        const cuts = spec.power_cut;
        const isOpen = way.point === undefined;
        const rank = [isDue && cuts, isDue, points.length > 0, isOpen && cuts, isOpen, true].indexOf(true);
        return { spec, rank, turns: (this.#tries.get(failureModeName(spec)) ?? 0) + this.memory.earlierRunsWith(spec) };
      });
    const { spec } = offers.reduce((best, one) => ((one.rank - best.rank || one.turns - best.turns) < 0 ? one : best));
    add(this.#tries, failureModeName(spec));
    return spec;
  }

  /**
   * Chooses a point for a node of this tier, and counts the try. Null if none fits. Each point gets the fault's way before
   * any gets it again. Files take turns, and so do the calls of one file. A busy file gets more, because it holds the data.
   */
  choose(spec: PointSpec, tier?: string): Point | null {
    const occasion = occasionOf(spec);
    // A sequence with the whole group is slow and rare, so it keeps to the files that hold the data.
    const isSequence = spec.behind_ms !== undefined;
    // Errors and cuts lose data, so they begin at the busiest call. A kill begins where no fault has been.
    const losesData = !isSequence && occasion === "serving" && (isCallError(spec.how) || spec.power_cut === true);
    const prefersFresh = !isSequence && !occasion.startsWith("operation");
    const dueOf = (point: Point): number =>
      isSequence || !this.#isDue(spec, point) ? 0 : losesData ? (this.#known(point).visits.get(occasion) ?? 1) : 1;
    const keyOf = (name: string): string => `${occasion}, ${failureModeName(spec)}, ${isSequence}, ${name}`;
    const triesOf = (name: string): number => this.#tries.get(keyOf(name)) ?? 0;
    const missesOf = (point: Point): number => triesPerMiss * (this.#misses.get(`${occasion}, ${point}`) ?? 0);
    const use = new Map<string, number>();
    for (const { point, visits } of this.#points.values())
      use.set(fileOf(point), (use.get(fileOf(point)) ?? 0) + (visits.get("serving") ?? 0));
    const injectionsOf = (point: Point): number => (prefersFresh ? this.#known(point).injections : 0);
    // The points of an admin action take their turns in the order of its steps.
    const weightOf = (point: Point): number =>
      occasion.startsWith("operation") && !isDefault(this.#known(point))
        ? 1
        : Math.log10(10 + (use.get(fileOf(point)) ?? 0));
    const wearOf = (point: Point): number =>
      (1 + triesOf(fileOf(point)) + injectionsOf(point) + missesOf(point)) / weightOf(point);
    const { earlierRunsAt } = this.memory;
    const [chosen] = this.#comeOn(occasion, spec.point, tier)
      .toSorted((one, other) => triesOf(one) - triesOf(other) || earlierRunsAt(one) - earlierRunsAt(other))
      .toSorted((one, other) => dueOf(other) - dueOf(one) || wearOf(one) - wearOf(other));
    if (chosen === undefined) return null;
    for (const name of [chosen, fileOf(chosen)]) add(this.#tries, keyOf(name));
    return chosen;
  }

  /** Whether a droppable fault would wait at a tier that changes no file on that occasion, such as a gateway. */
  hasNoCrashPoint(fault: Fault): boolean {
    if (fault.kind !== "crash-point" || fault.droppable !== true || fault.target.by !== "name") return false;
    const tier = this.tiers[fault.target.nodes[0] ?? ""];
    if (tier === undefined || ["power_cut", "operation", "point"].some((field) => field in fault)) return false;
    if ("starting" in fault && !this.#restarted.has(tier)) return false;
    return this.#comeOn("starting" in fault ? "start" : "serving", undefined, tier).length === 0;
  }

  #comeOn(occasion: Occasion, pattern: string | undefined, tier: string | undefined): readonly Point[] {
    const on = (when: Occasion): readonly KnownPoint[] =>
      [...(this.#watched.get(when) ?? [])].filter(({ point, tiers }) => tiers.has(tier) && matches(point, pattern));
    // The load goes on during an admin action, so only the other points are surely the action's own.
    const own = on(occasion).filter((one) => occasion === "start" || isOnlyOfAdminActions(one));
    // A tier may get no writes until it has started, so its first start waits for any write.
    if (tier !== undefined && occasion === "start") return own.map(({ point }) => point);
    return (own.length === 0 ? on("serving").filter(isDefault) : own).map(({ point }) => point);
  }

  missed(point: Point, occasion: Occasion): void {
    add(this.#misses, `${occasion}, ${point}`);
  }

  /** Counts an injection. Null: it met no point. */
  injected(spec: PointSpec, point: Point | null): void {
    const { how, point: pattern } = spec;
    const label = `"${how}" at ${typeof pattern === "string" ? `a point that matches "${pattern}"` : "a change of a file"}`;
    const hasHit = point !== null || this.selections.get(label)?.hasHit === true;
    this.selections.set(label, { isAtFile: !isLogPoint(pattern ?? ""), hasHit });
    if (point === null) return;
    this.#known(point).injections += 1;
    this.memory.noteFault(spec, point);
  }
}
