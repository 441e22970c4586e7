// Waits until one node reaches a crash point, and brings it to the moment of the kill or power cut.
//
// The node's interceptor, which sees each call that changes a file, is armed with an order: the point to wait for, and
// what to do there. Once it reports that it holds such a call, the fault's `how` decides what happens before the
// kill or the power cut:
//
//   hang      this call and all later changes of files wait for `heldMs`                       -> crash
//   hold      only the calls at this point wait for `heldMs`, so other files run ahead         -> crash
//   release   as with hold; then the call goes on, for at most `release_ms`                    -> crash
//   an error  the call fails; with `live_ms`, the node lives on until it is at the point again -> crash
//
// If the point does not come in time, the node crashes wherever it is.
import { callErrors, partOf, type FailedBytes } from "../../../cluster/index.js";
import type { CallError, Cluster, InterceptorOrder, NodeName, Point, PowerCut } from "../../../cluster/index.js";
import type { NodeControl } from "../node-control.js";
import type { Occasion } from "./coverage.js";

/** The fields of a `crash-point` fault whose failure mode is settled. `../crash-point.ts` describes each. */
export interface PointSpec {
  readonly point?: string;
  readonly skip?: number;
  readonly how: "hang" | "hold" | "release" | CallError;
  readonly starting?: boolean | undefined;
  readonly operation?: string | undefined;
  readonly release_ms?: number;
  readonly live_ms?: number;
  readonly behind_ms?: number;
  readonly absent_ms?: number;
  readonly power_cut?: boolean;
  readonly unsynced?: PowerCut["unsynced"];
}

/** How long a call is held. Meanwhile, the node's other threads run ahead. */
export const heldMs = 200;
/** The default of `release_ms`, the longest time from the release of a call to the crash. */
export const defaultReleaseMs = 40;
/** How long to wait for a point that the plan names. */
const namedPointTimeoutMs = 5_000;
/** How long to wait for a point that Minos has chosen. */
const chosenPointTimeoutMs = 700;
/**
 * With `how: "release"` and an admin action, the action is requested this many more times while the call is held, so
 * that these requests queue up behind it.
 */
const queuedRequests = 3;
/** If those requests are answered although the call is held, another point is tried, up to this many points in all. */
const maxReleases = 3;
/** The pause between two requests for the admin action. */
const adminActionGapMs = 50;
const exitPollMs = 50;

/** Whether this names one point, and is not a pattern or left out. */
export const isExactPoint = (point: string | undefined): point is Point => point?.includes("*") === false;
export const isCallError = (how: string): how is CallError => callErrors.some((error) => error === how);
/** Whether the error is a write that stores only a part of its bytes. */
export const isShortWrite = (how: string): boolean => how === "short" || how === "short-ENOSPC";

/** What the node is doing when the fault strikes. */
export function occasionOf({ starting, operation }: PointSpec): Occasion {
  if (starting === true) return "start";
  return operation === undefined ? "serving" : `operation ${operation}`;
}

/** What the interceptor is to do at the point. */
function orderOf({ how, skip = 0 }: PointSpec): Pick<InterceptorOrder, "act" | "skip"> {
  if (how === "hold" || how === "release") return { act: "hold", skip };
  // A call that is to fail is first held, together with all other changes of files. The interceptor can then tell
  // exactly which bytes are missing because of the error.
  return { act: isShortWrite(how) ? "hang-write" : "hang", skip };
}

/** One fault's wait for one node. */
export class PointWait {
  /** The bytes that are missing from the node's files because the call was made to fail. */
  files: readonly FailedBytes[] = [];
  /** Aborts after the crash, and so gives up on the admin actions under way. */
  readonly #finished = new AbortController();
  /** Whether the node is still down. With `starting`, it is started only once the interceptor has its first order. */
  #needsStart: boolean;

  constructor(
    private readonly cluster: Cluster,
    private readonly control: NodeControl,
    private readonly node: NodeName,
    private readonly spec: PointSpec,
  ) {
    this.#needsStart = spec.starting === true;
  }

  /**
   * Calls `inject` when the node is at the point, and returns that point. If the node does not come to one, `inject` is
   * called all the same, and the result is null. With `starting`, the node must be stopped.
   */
  async injectAtPoint(inject: () => Promise<unknown>): Promise<Point | null> {
    try {
      const point = await (this.spec.how === "release" ? this.#holdAndRelease() : this.#holdOrFail());
      await inject();
      this.control.points.injected(this.spec, point);
      return point;
    } finally {
      this.#finished.abort();
      // If this method has thrown, the node may still be alive, and its held call must not wait for ever.
      await partOf(this.cluster, "interceptors").release(this.node);
    }
  }

  /**
   * Waits until the node is held at a point, and returns that point, or null. Unless the plan names an exact point, it
   * waits first for the points that no run has tried, then for the least tried point of this run, and then for any.
   */
  async #reachPoint(): Promise<Point | null> {
    const { point: pattern, skip = 0, starting: isStart = false } = this.spec;
    const { points } = this.control;
    const occasion = occasionOf(this.spec);
    const isNewOccasion = !points.hasWatched(occasion);
    points.enter(this.node, occasion);
    if (isExactPoint(pattern)) return this.#waitAt(pattern, namedPointTimeoutMs);

    // The points of an admin action are unknown until it has run once, so the first fault lets it run undisturbed.
    if (isNewOccasion) await this.control.withTimeout(namedPointTimeoutMs, () => this.#performAdminAction());
    const anyPoint = pattern ?? "write *";
    const tier = points.tiers[this.node];

    // First come the points that no run has tried. The fault takes whichever of them the node reaches first.
    const { untried, misses, extraMs } = points.memory.awaited(this.spec, tier);
    const [firstUntried, ...otherUntried] = untried;
    if (firstUntried !== undefined) {
      // With `starting`, `extraMs` has been spent already, as the time for which the node stayed down.
      const waitMs = chosenPointTimeoutMs + (isStart ? 0 : extraMs);
      const reachedUntried = await this.#waitAt(firstUntried, waitMs, otherUntried);
      if (reachedUntried !== null) return reachedUntried;

      points.memory.misses.push(...misses);
      // The start is over, so its other points will not come any more.
      if (isStart) return this.#waitAt(anyPoint, chosenPointTimeoutMs);
    }

    // Next comes the least tried point of this run. If calls are to be skipped first, the wait is longer.
    const chosen = points.choose(this.spec, tier) ?? anyPoint;
    const reached = await this.#waitAt(chosen, (1 + Math.min(skip, 2)) * chosenPointTimeoutMs);
    if (reached !== null || chosen === anyPoint) return reached;

    points.missed(chosen, occasion);
    return isStart ? null : this.#waitAt(anyPoint, chosenPointTimeoutMs);
  }

  /**
   * Arms the interceptor for `point` and `others`. Returns the point at which it holds a call within `forMs`, or null.
   */
  async #waitAt(
    point: Point,
    forMs: number,
    others: readonly Point[] = [],
    order = orderOf(this.spec),
  ): Promise<Point | null> {
    const { cluster, control, node } = this;
    const interceptors = partOf(cluster, "interceptors");
    let stopListening = (): void => undefined;
    const reached = new Promise<Point>((resolve) => {
      stopListening = interceptors.listen((event) => {
        if (event.type === "reached" && event.node === node) resolve(event.point);
      });
    });

    try {
      await interceptors.arm(node, { point, others, ...order });
      if (this.#needsStart) {
        this.#needsStart = false;
        await cluster.processes.start(node);
        await control.waitUntilJoined(node, reached);
      }

      return await control.withTimeout(forMs, (done) => {
        void this.#repeatAdminAction(done);
        return reached;
      });
    } finally {
      stopListening();
    }
  }

  /** Holds the call at a point, or makes it fail. Resolves when it is time for the crash. */
  async #holdOrFail(): Promise<Point | null> {
    const { how } = this.spec;
    const point = await this.#reachPoint();
    if (point === null) return null;

    // What the node acknowledges or shows while the call is held may be just what the crash then loses.
    if (!isCallError(how)) this.control.requestHeavyLoad(heldMs / 2);
    const isAlive = !isCallError(how) || (await this.#failCall(how, point));
    if (isAlive) await this.control.wait(heldMs);
    return point;
  }

  /**
   * Makes the held call fail, and lets the node go on, but not so far that it could repair what the error has caused.
   * Returns false if the node has exited.
   */
  async #failCall(error: CallError, point: Point): Promise<boolean> {
    const { control, node } = this;
    const { live_ms: liveMs, power_cut: cutsPower = false } = this.spec;
    const interceptors = partOf(this.cluster, "interceptors");

    // A failed sync drops the unsynced data only if a power cut follows. A plain kill must not lose any data.
    this.files = await control.aroundDiskError(() => interceptors.fail(node, error, cutsPower));
    if (liveMs === undefined) {
      // A later sync would save the data that the power cut is to drop, so all further syncs are held.
      if (cutsPower) await interceptors.arm(node, { point: "sync *", skip: 0, act: "hold" });
      return true;
    }

    const hasExited = await control.pollUntil(() => control.hasExited(node), liveMs, Math.min(liveMs, exitPollMs));
    if (hasExited) return false;

    // The node is held when it next comes to the same point. If it went on, a new snapshot could replace the broken
    // one, or further records could hide the lost one.
    await this.#waitAt(point, chosenPointTimeoutMs, [], { act: "hang", skip: 0 });
    return true;
  }

  /**
   * Holds a call, and then lets it go on. Other threads queue up behind the call meanwhile, and then run in an unusual
   * order. If the requests for the admin action do not queue up at this point, another point is tried.
   */
  async #holdAndRelease(triesLeft = maxReleases): Promise<Point | null> {
    const { control } = this;
    const { operation, release_ms: releaseMs = defaultReleaseMs } = this.spec;
    const point = await this.#reachPoint();
    if (point === null) return null;

    // Only operations can queue up behind the call, and be half done at the crash.
    control.requestHeavyLoad(heldMs + releaseMs);

    // Without an admin action there is nothing to request. `allAnswered` then never resolves, so each wait below takes
    // its full time.
    const allAnswered =
      operation === undefined
        ? new Promise<never>(() => undefined)
        : Promise.all(Array.from({ length: queuedRequests }, () => this.#performAdminAction()));
    const hasQueued = (await control.withTimeout(heldMs, () => allAnswered)) === null;
    await partOf(this.cluster, "interceptors").release(this.node);
    if (!hasQueued && triesLeft > 1 && !isExactPoint(this.spec.point)) {
      control.points.missed(point, occasionOf(this.spec));
      return this.#holdAndRelease(triesLeft - 1);
    }

    // The crash must come soon, because later work may repair what the unusual order has left on the disk.
    await control.withTimeout(releaseMs, () => allAnswered);
    return point;
  }

  async #repeatAdminAction(done: AbortSignal): Promise<void> {
    while (this.spec.operation !== undefined && !done.aborted) {
      // The action should find writes that the node has applied, and has not stored yet.
      this.control.requestHeavyLoad(2 * adminActionGapMs);
      await this.control.wait(adminActionGapMs);
      if (!done.aborted) await this.#performAdminAction();
    }
  }

  /**
   * Asks for the fault's admin action, if it has one. An error is ignored, since the fault is meant to break the action
   * off.
   */
  async #performAdminAction(): Promise<void> {
    const { operation } = this.spec;
    if (operation === undefined) return;
    await partOf(this.cluster, "adminActions")
      .perform(operation, this.node, this.#finished.signal)
      .catch(() => undefined);
  }
}
