// Leads the faults of a run to the crash points at which neither it nor an earlier run has injected one.
import { needsLeader, type Cluster, type Point } from "../../../cluster/index.js";
import { isLogPoint, matches, type Occasion } from "./coverage.js";
import { isCallError, isExactPoint, occasionOf, type PointSpec } from "./wait-at-point.js";
import { failureModeName } from "./failure-modes.js";

/** So many runs wait in vain for a point, each only once. The thresholds of one run may never lead to it. */
const maxMisses = 10;
/** After each of its first two misses, a point gets this much more time. */
const extraStepMs = 2_000;
/** An occasion promises most if it has many untried points that have seldom been missed. */
const chanceOf = ({ untried, extraMs }: ReturnType<PointMemory["awaited"]>) => untried.length / (extraMs + extraStepMs);

/** Whether a state of a run says that it has injected a fault at a point. */
export const isFaultAtPoint = (state: string): boolean => state.startsWith("fault: ");

const tryOf = (spec: PointSpec, point: Point): string => `${failureModeName(spec)}, ${occasionOf(spec)}: ${point}`;

export class PointMemory {
  /** The points that this run has seen on each occasion, and those that have had its faults, with their ways. */
  readonly states = new Set<string>();
  /** An entry for each untried point and occasion that this run has awaited in vain. */
  readonly misses: string[] = [];

  /** `earlier` counts the states and misses of earlier runs. Without it, this only takes notes. */
  constructor(private readonly earlier?: ReadonlyMap<string, number>) {}

  note(point: Point, what: Occasion | `tier ${string}`): void {
    // The kinds of log lines are read from the logs, since a run may have no interceptor.
    if (!isLogPoint(point)) this.states.add(`${what}: ${point}`);
  }

  noteFault(spec: PointSpec, point: Point): void {
    this.states.add(`fault: ${point}`).add(failureModeName(spec)).add(tryOf(spec, point));
  }

  /** Whether this run or an earlier one has injected a fault of this way at the point, on this occasion. */
  readonly hasTried = (spec: PointSpec, point: Point): boolean =>
    this.states.has(tryOf(spec, point)) || this.earlier?.has(tryOf(spec, point)) === true;

  /** How many earlier runs have injected a fault of this way. */
  readonly earlierRunsWith = (spec: PointSpec): number => this.earlier?.get(failureModeName(spec)) ?? 0;

  /** How many earlier runs have injected a fault at the point. */
  readonly earlierRunsAt = (point: Point): number => this.earlier?.get(`fault: ${point}`) ?? 0;

  /** The untried points that are worth a wait on the fault's occasion, their entries of a miss, and the extra time. */
  awaited(spec: PointSpec, tier?: string) {
    const { earlier } = this;
    const prefix = `${occasionOf(spec)}: `;
    // A sequence with the whole group keeps to the files that hold the data, unless it is about a catch-up.
    const isFixed = isExactPoint(spec.point) || (spec.behind_ms !== undefined && spec.starting !== true);
    const known = new Set(earlier === undefined || isFixed ? [] : [...this.states, ...earlier.keys()]);
    const missOf = (point: Point): string => `missed ${prefix}${point}`;
    const missesOf = (point: Point): number => earlier?.get(missOf(point)) ?? 0;
    // A catch-up can outlast its start, and the load goes on during an admin action. So points also come by chance.
    const isElsewhere = (point: Point): boolean =>
      spec.operation === undefined
        ? known.has(`start: ${point}`) && spec.starting !== true && !this.states.has(prefix + point)
        : known.has(`start: ${point}`) || known.has(`serving: ${point}`);
    const untried = [...known]
      .flatMap((state) => (state.startsWith(prefix) ? state.slice(prefix.length) : []))
      .filter((point) => matches(point, spec.point) && !known.has(`fault: ${point}`) && !isElsewhere(point))
      .filter((point) => tier === undefined || known.has(`tier ${tier}: ${point}`))
      .filter((point) => !this.misses.includes(missOf(point)) && missesOf(point) < maxMisses);
    return { untried, misses: untried.map(missOf), extraMs: Math.min(2, ...untried.map(missesOf)) * extraStepMs };
  }

  /**
   * The fault with the fields that lead it to an untried point. A plain kill may move to the occasion on which one
   * came: serving, a start, or any member's admin action. If a start did not reach it, the node first falls behind.
   */
  steer(spec: PointSpec, { adminActions }: Cluster, node = "", tier?: string): PointSpec {
    const actions = adminActions?.offered.filter(
      ({ on, nodes }) => !needsLeader[on] && (nodes?.includes(node) ?? true),
    );
    const isPlain = !isCallError(spec.how) && spec.power_cut !== true && spec.behind_ms === undefined;
    const moves = isPlain ? [{}, { starting: true }, ...(actions ?? []).map(({ name }) => ({ operation: name }))] : [];
    const [best] = [spec, ...moves.map((move) => ({ ...spec, starting: undefined, operation: undefined, ...move }))]
      .map((moved) => ({ moved, ...this.awaited(moved, tier) }))
      .filter(({ untried }) => untried.length > 0)
      .toSorted((one, other) => chanceOf(other) - chanceOf(one));
    if (best === undefined) return spec;
    const { moved, extraMs } = best;
    // A rare point may come only once, so no call may pass.
    return { ...moved, ...(moved.starting === true && extraMs > 0 && { absent_ms: extraMs }), skip: 0 };
  }
}
