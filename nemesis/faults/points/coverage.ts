// Learns the crash points of a system while it runs, and chooses where and how the next `crash-point` fault strikes.
//
// A crash point is a kind of call and a file, such as "sync wal/#.log" (`../crash-point.ts`). Minos knows none in
// advance. Each node runs behind an interceptor, which reports the calls that it sees. A run has time for only a few
// faults, so each should try something new. Three terms matter for that:
//
// - The occasion is what the node is doing: serving, starting, or performing an admin action. Some points come on only
//   one occasion, and a fault that waits for them on another waits in vain. Such a wait is called a miss.
// - The failure mode is what happens at the point (`failure-modes.ts`). A point is *due* for a mode until a fault with
//   that mode has been injected there.
// - A tier is the set of nodes that run the same service. Points are learned for each tier, since its files differ.
//
// This file knows the current run. `memory.ts` adds what earlier runs have tried.
import { isReadPoint, type Cluster, type NodeName, type Point, type System } from "../../../cluster/index.js";
import type { Fault } from "../index.js";
import type { PointMemory } from "./memory.js";
import { isCallError, occasionOf, waitsForRareWork, type PointSpec } from "./wait-at-point.js";
import { diskFillsUp, failureModeName, failureModes } from "./failure-modes.js";

/** What a node did when it came to a point. A point of one occasion may never come in another. */
export type Occasion = "serving" | "start" | `operation ${string}`;

export interface KnownPoint {
  readonly point: Point;
  /**
   * How often the point was reported on each occasion. An interceptor reports a busy point only now and then, so the
   * node may have reached it more often.
   */
  readonly visits: Map<Occasion, number>;
  /** The tiers whose nodes have come to it. Undefined stands for all nodes of a system without tiers. */
  readonly tiers: Set<string | undefined>;
  /** How many faults were injected at the point. */
  injections: number;
}

/** A point counts as frequent, and so as worth a wait, once it was reported this often while nodes served. */
const minVisits = 3;
/** When the least tried point is chosen, a miss counts as this many tries, so that a missed point comes later. */
const triesPerMiss = 3;
/** A point is no longer due once its misses exceed its injections by this many. */
const maxMisses = 2;
/** The busy points get this many faults before a run spends time on looking for rare ones. */
const injectionsBeforeLongLife = 4;

/** Whether the point is the writing of a log line, and not the change of a file. */
export const isLogPoint = (point: Point): boolean => point.startsWith("log ");
/** Rare work mostly ends with renames that exchange its files. A crash among those is the likeliest to lose data. */
export const isRename = (point: Point): boolean => point.startsWith("rename ");
/** Whether the point changes a file. */
export const isChangePoint = (point: Point): boolean => !isLogPoint(point) && !isReadPoint(point);
const isFrequent = ({ visits }: KnownPoint): boolean => (visits.get("serving") ?? 0) >= minVisits;
const isOnlyOfAdminActions = ({ visits }: KnownPoint): boolean => !visits.has("serving") && !visits.has("start");
/** The name of a point without its call: "wal/#.log" for "sync wal/#.log". */
const fileOf = (point: Point): string => point.slice(point.indexOf(" ") + 1);
const missKey = (occasion: Occasion, point: Point): string => `${occasion}, ${point}`;

/** The characters that have a meaning in a regular expression, except `*`. */
const specialCharacters = /[\\^$.+?()[\]{}|]/g;

/** The regular expression of a pattern in which `*` matches any text. */
export const regexSourceOfGlob = (pattern: string): string =>
  pattern.replaceAll(specialCharacters, String.raw`\$&`).replaceAll("*", ".*");

/** Whether a point matches a pattern. Without a pattern, all changes of files match. A read needs its call to be named. */
export function matchesPoint(point: Point, pattern: string | undefined): boolean {
  if (pattern === undefined) return isChangePoint(point);
  return isReadPoint(point) === isReadPoint(pattern) && new RegExp(`^${regexSourceOfGlob(pattern)}$`).test(point);
}

function increment<Key>(counts: Map<Key, number>, key: Key): void {
  counts.set(key, (counts.get(key) ?? 0) + 1);
}

/** The outcome of the faults that select their points in the same way: with the same `how` and the same pattern. */
interface Selection {
  /** Whether these faults aimed at the change of a file, and not at a read or a log line. */
  readonly isAtFile: boolean;
  /** Whether any of them has met its point. */
  readonly hasHit: boolean;
}

/** Whether a fault with `how: any` may take this mode. The mode must fit the fault's power cut and its kind of call. */
function allowsMode(fault: Omit<PointSpec, "how">, mode: PointSpec): boolean {
  if (mode.power_cut === true && fault.power_cut !== true) return false;
  if (mode.point === undefined || fault.point === undefined) return true;

  // The point of a mode is a call and `*`, such as "sync *". The fault's own point must be of that same call.
  const call = mode.point.slice(0, -1);
  return fault.point.startsWith(call);
}

export class PointCoverage {
  /**
   * The outcomes by their labels, such as `"hang" at a change of a file`. The verdict warns of each label whose faults
   * never met their point.
   */
  readonly selections = new Map<string, Selection>();
  /** The tiers of which a node has shown all reads of a start. */
  readonly tiersWithKnownReads = new Set<string | undefined>();
  /** For each node, its calls at each point in its current start. */
  readonly #callsOfStart = new Map<NodeName, Map<Point, number>>();
  /** The most calls that one start has made at each point. */
  readonly #callsPerStart = new Map<Point, number>();
  readonly #points = new Map<Point, KnownPoint>();
  /** The current occasion of each node. A node without an entry serves. */
  readonly #occasions = new Map<NodeName, Occasion>();
  /** The points of each occasion that has occurred, in the order in which they first came there. */
  readonly #pointsByOccasion = new Map<Occasion, Set<KnownPoint>>([["serving", new Set()]]);
  /** The tiers in which a node has started since this object began to listen. */
  readonly #restartedTiers = new Set<string | undefined>();
  /**
   * Counts how often things were chosen. `chooseFailureMode` counts under the name of a failure mode. `choose` counts
   * under a point or a file, together with the mode and the occasion for which it was chosen (see its `tryKey`).
   */
  readonly #tries = new Map<string, number>();
  /** How often each point was awaited in vain, by `missKey`. */
  readonly #misses = new Map<string, number>();
  readonly #isSingleNode: boolean;

  constructor(
    cluster: Pick<Cluster, "interceptors" | "nodes" | "onEvent">,
    readonly memory: PointMemory,
    /** The tier of each node. It is empty for a system without tiers. */
    readonly tiers: NonNullable<System["services"]> = {},
  ) {
    this.#isSingleNode = cluster.nodes.length === 1;
    if (cluster.interceptors === undefined) return;

    cluster.onEvent((event) => {
      if (event.type === "exited") this.#callsOfStart.delete(event.node);
      if (event.type !== "started") return;
      this.enter(event.node, "start");
      this.#restartedTiers.add(tiers[event.node]);
    });
    cluster.interceptors.listen(({ type, node, point }) => {
      if (type === "seen") this.#noteVisit(node, point);
    });
  }

  #noteVisit(node: NodeName, point: Point): void {
    const known = this.#known(point);
    const occasion = this.#occasions.get(node) ?? "serving";
    increment(known.visits, occasion);
    known.tiers.add(this.tiers[node]);
    this.#pointsByOccasion.get(occasion)?.add(known);
    if (occasion === "start") this.#countCallOfStart(node, point);

    this.memory.note(point, occasion);
    if (node in this.tiers) this.memory.note(point, `tier ${this.tiers[node]}`);
  }

  #countCallOfStart(node: NodeName, point: Point): void {
    const calls = this.#callsOfStart.getOrInsertComputed(node, () => new Map<Point, number>());
    increment(calls, point);
    this.#callsPerStart.set(point, Math.max(this.callsPerStartAt(point), calls.get(point) ?? 1));
  }

  /** How many calls a start makes at a point that reads, as far as that is known. */
  callsPerStartAt(point: Point): number {
    return this.#callsPerStart.get(point) ?? 1;
  }

  /** The matching points that have come on the fault's occasion, and have had no fault in this run. */
  withoutFault(spec: PointSpec, tier?: string): readonly Point[] {
    const matching = this.#matchingOn(occasionOf(spec), spec.point, tier);
    return matching.filter(({ injections }) => injections === 0).map(({ point }) => point);
  }

  /** Whether the fault should first let its node work undisturbed. A run does that once, when it knows no new point. */
  needsLongLife(spec: PointSpec, tier?: string): boolean {
    if (this.memory.hasWatchedLongLife || !waitsForRareWork(spec)) return false;

    const injections = this.points.reduce((sum, known) => sum + known.injections, 0);
    return injections >= injectionsBeforeLongLife && this.memory.awaited(spec, tier).untried.length === 0;
  }

  /** All points so far, in the order in which they first came. */
  get points(): readonly Readonly<KnownPoint>[] {
    return [...this.#points.values()];
  }

  /** The files of the points so far that match the pattern. As in the names of points, `#` stands for a number. */
  filesAt(pattern: string): readonly string[] {
    const points = [...this.#points.keys()].filter((point) => !isLogPoint(point) && matchesPoint(point, pattern));
    return [...new Set(points.map(fileOf))];
  }

  #known(point: Point): KnownPoint {
    return this.#points.getOrInsertComputed(point, () => ({
      point,
      visits: new Map(),
      tiers: new Set(),
      injections: 0,
    }));
  }

  /** Notes that the node enters an occasion. The points that it reaches from now on belong to this occasion. */
  enter(node: NodeName, occasion: Occasion): void {
    this.#occasions.set(node, occasion);
    if (!this.hasWatched(occasion)) this.#pointsByOccasion.set(occasion, new Set());
  }

  /**
   * Notes that all nodes are serving again. No node says when it has caught up after a start or an admin action, so
   * such an occasion lasts until the executor calls this before the next fault.
   */
  markAllServing(): void {
    this.#occasions.clear();
  }

  /** Whether the occasion has occurred in this run, so that its points had the chance to show. */
  hasWatched(occasion: Occasion): boolean {
    return this.#pointsByOccasion.has(occasion);
  }

  #missesOf(point: Point, occasion: Occasion): number {
    return this.#misses.get(missKey(occasion, point)) ?? 0;
  }

  /**
   * Whether the point still needs the fault's mode: no run has injected this mode at this point, and faults have not
   * waited for the point in vain too often.
   */
  #isDue(spec: PointSpec, point: Point): boolean {
    const misses = this.#missesOf(point, occasionOf(spec));
    return !this.memory.hasTried(spec, point) && misses < this.#known(point).injections + maxMisses;
  }

  /**
   * Chooses the failure mode of a fault that has `how: any`. It takes the mode with the best rank (`#rankOf`), and
   * among those of equal rank the one that was used least.
   */
  chooseFailureMode(fault: Omit<PointSpec, "how">, tier?: string): PointSpec {
    const urgent = this.#urgentMode(fault, tier);
    if (urgent !== null) return urgent;

    const options = failureModes
      .filter((mode) => allowsMode(fault, mode))
      .map((mode) => {
        // The fault's own point is more precise than that of the mode.
        const ownPoint = fault.point === undefined ? {} : { point: fault.point };
        const spec = { ...fault, power_cut: false, ...mode, ...ownPoint };
        const uses = (this.#tries.get(failureModeName(spec)) ?? 0) + this.memory.earlierRunsWith(spec);
        return { spec, rank: this.#rankOf(mode, spec, tier), uses };
      });

    const { spec } = options.reduce((best, option) => {
      const isBetter = option.rank === best.rank ? option.uses < best.uses : option.rank < best.rank;
      return isBetter ? option : best;
    });
    increment(this.#tries, failureModeName(spec));
    return spec;
  }

  /**
   * Whether the fault awaits an untried rename of a single node that serves. Such a node has its only copy in the files
   * that it exchanges, so these renames come before power cuts, and before the many points of a start.
   */
  putsRenamesFirst(spec: PointSpec, tier?: string): boolean {
    return this.#isSingleNode && waitsForRareWork(spec) && this.memory.awaited(spec, tier).untried.some(isRename);
  }

  /** The fault with a mode that should not wait for its turn, or null. */
  #urgentMode(fault: Omit<PointSpec, "how">, tier: string | undefined): PointSpec | null {
    const plainCrash = { ...fault, power_cut: false, how: "hang" } as const;
    if (!waitsForRareWork(plainCrash)) return null;

    // A process that has created its files is in another state than one that has recovered them, and gets only one fault.
    const isFirstLife = this.selections.size === 0 && !this.#restartedTiers.has(tier);
    if (isFirstLife && this.#candidates("serving", diskFillsUp.point, tier).length > 0)
      return { ...plainCrash, ...diskFillsUp, skip: 0 };

    if (this.putsRenamesFirst(plainCrash, tier)) return plainCrash;

    // Few modes fit a rename or a removal, so a rare point would wait long for its first crash.
    const { untried } = this.memory.awaited(plainCrash, tier);
    const isUrgent = untried.some(isRename) || (untried.length > 0 && fault.skip === 0);
    return isUrgent && fault.power_cut !== true ? plainCrash : null;
  }

  /**
   * How promising a mode is, from 0 for the best. `spec` is the fault with that mode.
   *
   *   0, 1   a known point is due for the mode; 0 if the mode cuts the power
   *   2      the mode has known points, but none is due
   *   3, 4   no point is known, and the mode needs no particular call; 3 if it cuts the power
   *   5      no point is known, and the mode needs a particular call
   */
  #rankOf(mode: PointSpec, spec: PointSpec, tier: string | undefined): number {
    const cutsPower = spec.power_cut === true;
    const points = this.#candidates(occasionOf(spec), spec.point, tier);
    if (points.some((point) => this.#isDue(spec, point))) return cutsPower ? 0 : 1;
    if (points.length > 0) return 2;

    // A node that writes only through mmap has no point. It should still get power cuts, by a mode that needs no call.
    if (mode.point === undefined) return cutsPower ? 3 : 4;
    return 5;
  }

  /**
   * Chooses a point for a node of this tier, and counts the try. Returns null if no point fits. Points that are due for
   * the fault's mode come first. Among equally urgent points, the file that was tried least comes first, and within a
   * file the call that was tried least. A file that is changed often probably holds the data, so it gets more faults.
   */
  choose(spec: PointSpec, tier?: string): Point | null {
    const occasion = occasionOf(spec);
    const isAdminAction = occasion.startsWith("operation");
    // A fault that also kills the rest of the group is slow, so a run has few of them. Such a fault ignores which
    // points are due. The weights below then decide, and send it to the busy files, which hold the data.
    const killsPeers = spec.behind_ms !== undefined;
    const losesData = isCallError(spec.how) || spec.power_cut === true;

    const tryKey = (pointOrFile: string): string =>
      `${occasion}, ${failureModeName(spec)}, ${killsPeers}, ${pointOrFile}`;
    const triesOf = (pointOrFile: string): number => this.#tries.get(tryKey(pointOrFile)) ?? 0;

    /**
     * Points with a higher urgency are chosen first. It is 0 for a point that is not due. For a mode that loses data,
     * the most frequent call is the most urgent, because most data can be lost there.
     */
    const urgencyOf = (point: Point): number => {
      if (killsPeers || !this.#isDue(spec, point)) return 0;
      if (losesData && occasion === "serving") return this.#known(point).visits.get(occasion) ?? 1;
      return 1;
    };

    const visitsByFile = this.#servingVisitsByFile();
    /** How large a share of the faults the point's file deserves. It grows slowly with the file's visits. */
    const weightOf = (point: Point): number => {
      // The points that only an admin action reaches all weigh the same. So they tie, and are chosen in the order in
      // which the action reaches them.
      if (isAdminAction && !isFrequent(this.#known(point))) return 1;
      return Math.log10(10 + (visitsByFile.get(fileOf(point)) ?? 0));
    };

    /** How much the point and its file have been tried already, divided by the file's weight. */
    const usageOf = (point: Point): number => {
      const injections = killsPeers || isAdminAction ? 0 : this.#known(point).injections;
      const misses = triesPerMiss * this.#missesOf(point, occasion);
      return (1 + triesOf(fileOf(point)) + injections + misses) / weightOf(point);
    };

    // The second sort decides. It is stable, so the first one breaks its ties.
    const { earlierRunsAt } = this.memory;
    const [chosen] = this.#candidates(occasion, spec.point, tier)
      .toSorted((one, other) => triesOf(one) - triesOf(other) || earlierRunsAt(one) - earlierRunsAt(other))
      .toSorted((one, other) => urgencyOf(other) - urgencyOf(one) || usageOf(one) - usageOf(other));
    if (chosen === undefined) return null;

    increment(this.#tries, tryKey(chosen));
    increment(this.#tries, tryKey(fileOf(chosen)));
    return chosen;
  }

  /** How often the points of each file were reported while nodes served. */
  #servingVisitsByFile(): ReadonlyMap<string, number> {
    const visitsByFile = new Map<string, number>();
    for (const { point, visits } of this.#points.values()) {
      if (isReadPoint(point)) continue;
      const file = fileOf(point);
      visitsByFile.set(file, (visitsByFile.get(file) ?? 0) + (visits.get("serving") ?? 0));
    }
    return visitsByFile;
  }

  /**
   * Whether a fault should be skipped because its target's tier changes no file on that occasion, as with a gateway.
   * Such a fault would be nothing but a plain kill. Only a `crash-point` fault that names its node is ever skipped.
   */
  hasNoCrashPoint(fault: Fault): boolean {
    if (fault.kind !== "crash-point" || fault.target.by !== "name") return false;
    if ("power_cut" in fault || "operation" in fault) return false;
    if ("point" in fault && !isReadPoint(fault.point)) return false;

    const tier = this.tiers[fault.target.nodes[0] ?? ""];
    if (tier === undefined) return false;

    if ("point" in fault) return !this.points.some(({ point, tiers }) => tiers.has(tier) && !isLogPoint(point));

    // The points of a start are unknown until one has been watched.
    const isAtStart = "starting" in fault;
    if (isAtStart && !this.#restartedTiers.has(tier)) return false;
    return this.#candidates(isAtStart ? "start" : "serving", undefined, tier).length === 0;
  }

  /**
   * The matching points that are worth a wait on this occasion. These are the points that belong to the occasion or, if
   * it has none, the points that are frequent while nodes serve.
   */
  #candidates(occasion: Occasion, pattern: string | undefined, tier: string | undefined): readonly Point[] {
    const matchingOn = (when: Occasion): readonly KnownPoint[] => this.#matchingOn(when, pattern, tier);

    // The clients go on during an admin action, so a point that came then may be one of normal service. Only points
    // that come at no other time surely belong to the action. For the occasion "serving", this filter leaves nothing.
    const ofOccasion = matchingOn(occasion).filter((known) => occasion === "start" || isOnlyOfAdminActions(known));
    // The start of a tier does not fall back to the points of normal service, because such a node may get no writes
    // until it has started. If no point of its start is known, the result is empty, and the fault waits for any write.
    const isStartOfTier = tier !== undefined && occasion === "start";
    const candidates = ofOccasion.length > 0 || isStartOfTier ? ofOccasion : matchingOn("serving").filter(isFrequent);
    return candidates.map(({ point }) => point);
  }

  #matchingOn(occasion: Occasion, pattern: string | undefined, tier: string | undefined): readonly KnownPoint[] {
    const points = [...(this.#pointsByOccasion.get(occasion) ?? [])];
    return points.filter(({ point, tiers }) => tiers.has(tier) && matchesPoint(point, pattern));
  }

  /** Counts that a fault has waited for the point in vain. */
  missed(point: Point, occasion: Occasion): void {
    increment(this.#misses, missKey(occasion, point));
  }

  /** Counts a fault that was injected. `point` is null if the node came to no point. */
  injected(spec: PointSpec, point: Point | null): void {
    const { how, point: pattern } = spec;
    const wanted = typeof pattern === "string" ? `a point that matches "${pattern}"` : "a change of a file";
    const label = `"${how}" at ${wanted}`;
    const hasHit = point !== null || this.selections.get(label)?.hasHit === true;
    this.selections.set(label, { isAtFile: isChangePoint(pattern ?? ""), hasHit });
    if (point === null) return;

    this.#known(point).injections += 1;
    this.memory.noteFault(spec, point);
  }
}
