// Steers the faults of a run to the crash points at which neither this run nor an earlier one has injected a fault.
//
// A rare point, such as the rename of a snapshot, may be seen in a run only after that run's last fault. So runs pass
// on what they have seen and tried, as a set of strings that are called *states*. In these, an occasion is what the
// node was doing, and a tier is the nodes that run one service (`coverage.ts` explains the terms):
//
//   "start: rename snap/#.tmp"           a node reached this point on this occasion
//   "tier storage: rename snap/#.tmp"    a node of this tier reached it
//   "fault: rename snap/#.tmp"           a fault was injected there
//   "crash: rename snap/#.tmp"           that fault was a kill before the call
//   "cut: rename snap/#.tmp"             that fault was a power cut before the call
//   "error: rename snap/#.tmp"           that fault made the call fail
//   "EIO 20"                             a fault had this failure mode
//   "EIO 20, start: rename snap/#.tmp"   a fault had this mode, on this occasion, at this point
//   "missed start: rename snap/#.tmp"    a fault waited for the point in vain (these are kept in `misses`)
//
// A later run gets these strings, each with the number of runs that had it.
import { needsLeader, type Cluster, type Point } from "../../../cluster/index.js";
import { isChangePoint, isRename, matchesPoint, type Occasion } from "./coverage.js";
import { isCallError, isExactPoint, occasionOf, waitsForRareWork, type PointSpec } from "./wait-at-point.js";
import { failureModeName } from "./failure-modes.js";

/**
 * A point is given up once this many runs have waited for it in vain. It may come only with the settings of the run
 * that first saw it.
 */
const maxMisses = 10;
/** Each time that an earlier run has missed a point, the wait for it gets this much longer. */
const extraStepMs = 2_000;
/** The wait for a point gets longer at most this many times. */
const maxExtraSteps = 2;

/** The points for which a fault should wait first, because no run has injected one there. */
export interface AwaitedPoints {
  readonly untried: readonly Point[];
  /** The entries to add to `PointMemory.misses` if none of the points comes. */
  readonly misses: readonly string[];
  /** How much longer to wait, because earlier runs have missed all of these points. */
  readonly extraMs: number;
}

/** An untried rename counts as this many untried points. */
const weightOfRename = 8;

/** How promising an occasion is. The score is highest for many untried points that have seldom been missed. */
const scoreOf = ({ untried, extraMs }: AwaitedPoints): number =>
  (untried.length * (untried.some(isRename) ? weightOfRename : 1)) / (extraMs + extraStepMs);

/** Whether a state of a run says that it has injected a fault at a point. */
export const isFaultAtPoint = (state: string): boolean => state.startsWith("fault: ");

/** The state which says that the fault's mode was injected at the point, on the fault's occasion. */
const triedStateOf = (spec: PointSpec, point: Point): string =>
  `${failureModeName(spec)}, ${occasionOf(spec)}: ${point}`;

/**
 * The state after which the point is no longer new to such a fault. A crash before a call and an error of that call
 * reach different code, so neither stands in for the other. Nor does a power cut for a kill, because it may undo the
 * calls that have led to the point.
 */
function hitStateOf({ how, power_cut: cutsPower }: PointSpec, point: Point): string {
  if (how === "release") return `fault: ${point}`;
  if (isCallError(how)) return `error: ${point}`;
  return `${cutsPower === true ? "cut" : "crash"}: ${point}`;
}

export class PointMemory {
  /** The states of this run. */
  readonly states = new Set<string>();
  /** The states which say only that a node has reached a point. */
  readonly #sightings = new Set<string>();
  /** An entry for each untried point and occasion that this run has awaited in vain. */
  readonly misses: string[] = [];
  /** Whether a fault of this run has let a node work for long enough to show its rare points. */
  hasWatchedLongLife = false;
  /** Whether this run has crashed a node that was starting after it had fallen behind. */
  #hasCrashedCatchUp = false;

  /**
   * `earlier` gives, for each state and each miss, the number of earlier runs that had it. Without `earlier`, this
   * object records the states of the run, and steers faults only to the rare points of a long life.
   */
  constructor(private readonly earlier?: ReadonlyMap<string, number>) {}

  /** Notes that a node has reached a point, on an occasion or in a tier. */
  note(point: Point, context: Occasion | `tier ${string}`): void {
    // The points of log lines are left out. A search over many runs reads the nodes' logs anyway, and so knows them.
    // Reads are left out too, because only a fault that asks for a read may strike there.
    if (!isChangePoint(point)) return;

    const state = `${context}: ${point}`;
    this.states.add(state);
    this.#sightings.add(state);
  }

  /**
   * What later runs shall know. A find at a higher speed counts only if it comes again at the normal one. The faults of
   * such a run therefore stay untried, or the next runs would avoid the very point that has led to the find.
   */
  forLaterRuns({ hasFindAtSpeed }: { readonly hasFindAtSpeed: boolean }): readonly string[] {
    return [...(hasFindAtSpeed ? this.#sightings : this.states), ...this.misses];
  }

  /** Notes that a fault with this failure mode was injected at the point. */
  noteFault(spec: PointSpec, point: Point): void {
    this.states.add(`fault: ${point}`).add(failureModeName(spec)).add(triedStateOf(spec, point));
    this.states.add(hitStateOf(spec, point));
    this.#hasCrashedCatchUp ||= spec.behind_ms !== undefined && spec.starting === true;
  }

  /** Whether this run or an earlier one has injected the fault's mode at the point, on the fault's occasion. */
  readonly hasTried = (spec: PointSpec, point: Point): boolean =>
    this.states.has(triedStateOf(spec, point)) || this.earlier?.has(triedStateOf(spec, point)) === true;

  /** How many earlier runs have injected a fault with this one's failure mode. */
  readonly earlierRunsWith = (spec: PointSpec): number => this.earlier?.get(failureModeName(spec)) ?? 0;

  /** How many earlier runs have injected a fault at the point. */
  readonly earlierRunsAt = (point: Point): number => this.earlier?.get(`fault: ${point}`) ?? 0;

  /** The untried points that are worth a wait on the fault's occasion, at a node of this tier. */
  awaited(spec: PointSpec, tier?: string): AwaitedPoints {
    const { earlier } = this;
    const prefix = `${occasionOf(spec)}: `;

    // A fault that also kills the rest of the group (`behind_ms`) should hit the busy files, which hold the data. So it
    // is not steered to rare points, unless it strikes during a start, and this run has already had such a fault.
    const keepsToDataFiles = spec.behind_ms !== undefined && (spec.starting !== true || !this.#hasCrashedCatchUp);
    const knowsRarePoints = earlier !== undefined || (this.hasWatchedLongLife && waitsForRareWork(spec));
    const maySteer = knowsRarePoints && !isExactPoint(spec.point) && !keepsToDataFiles;
    const states = new Set(maySteer ? [...this.states, ...(earlier?.keys() ?? [])] : []);

    const missEntryOf = (point: Point): string => `missed ${prefix}${point}`;
    const earlierMissesOf = (point: Point): number => earlier?.get(missEntryOf(point)) ?? 0;
    const isGivenUp = (point: Point): boolean =>
      this.misses.includes(missEntryOf(point)) || earlierMissesOf(point) >= maxMisses;

    // A point may have been noted for this occasion only by chance, and would then be awaited in vain. The clients go
    // on during an admin action, so a point of normal service may be noted for the action. And a node that still
    // catches up may count as serving already, so a point of its start may be noted for normal service.
    const belongsToOtherOccasion = (point: Point): boolean => {
      const comesAtStart = states.has(`start: ${point}`);
      if (spec.operation !== undefined) return comesAtStart || states.has(`serving: ${point}`);
      return comesAtStart && spec.starting !== true && !this.states.has(prefix + point);
    };

    const allUntried = [...states]
      .filter((state) => state.startsWith(prefix))
      .map((state) => state.slice(prefix.length))
      .filter((point) => matchesPoint(point, spec.point) && !states.has(hitStateOf(spec, point)))
      .filter((point) => tier === undefined || states.has(`tier ${tier}: ${point}`))
      .filter((point) => !belongsToOtherOccasion(point) && !isGivenUp(point));

    // A fault strikes at the first point that comes, so the renames would otherwise have their turn last.
    const prefersRenames = waitsForRareWork(spec) && !isCallError(spec.how) && allUntried.some(isRename);
    const untried = prefersRenames ? allUntried.filter(isRename) : allUntried;
    const extraSteps = Math.min(maxExtraSteps, ...untried.map(earlierMissesOf));
    return { untried, misses: untried.map(missEntryOf), extraMs: extraSteps * extraStepMs };
  }

  /**
   * Returns the fault with the fields that lead it to an untried point, or unchanged if there is no such point. A fault
   * that only kills its target may be moved to the most promising occasion: serving, a start, or an admin action that
   * needs no leader. A crash during an admin action stays there, because the points of an action that no fault has met
   * are not known yet. An error may move to another action, since many actions change no file.
   */
  steer(spec: PointSpec, { adminActions }: Cluster, node = "", tier?: string): PointSpec {
    if (this.earlier === undefined) return spec;

    const whileServing = { ...spec, starting: undefined, operation: undefined };
    const duringActions = (adminActions?.offered ?? [])
      .filter(({ on, nodes }) => !needsLeader[on] && (nodes?.includes(node) ?? true))
      .map(({ name }) => ({ ...whileServing, operation: name }));

    const variants = [spec];
    const isPlainKill = !isCallError(spec.how) && spec.power_cut !== true && spec.behind_ms === undefined;
    if (isPlainKill && spec.operation === undefined)
      variants.push(whileServing, { ...whileServing, starting: true }, ...duringActions);
    if (isCallError(spec.how) && spec.operation !== undefined) variants.push(...duringActions);

    const [best] = variants
      .map((variant) => ({ variant, ...this.awaited(variant, tier) }))
      .filter(({ untried }) => untried.length > 0)
      .toSorted((one, other) => scoreOf(other) - scoreOf(one));
    if (best === undefined) return spec;

    // If earlier runs have missed the points of a start, the node first stays down. It then has more to catch up on,
    // and is more likely to reach them.
    const { variant, extraMs } = best;
    const absence = variant.starting === true && extraMs > 0 ? { absent_ms: extraMs } : {};
    // A rare point may come only once, so the interceptor must skip no call there.
    return { ...variant, ...absence, skip: 0 };
  }
}
