// Waits until one node reaches a crash point, and brings it to the moment of the kill or power cut.
//
// The node's interceptor, which sees each call that changes a file, is armed with an order: the point to wait for, and
// what to do there. Once it reports that it holds such a call, the fault's `how` decides what happens before the
// kill or the power cut:
//
//   hang      this call and all later changes of files wait for `heldMs`                       -> crash
//   hold      only the calls at this point wait for `heldMs`, so other files run ahead         -> crash
//   release   as with hold; then the call goes on, for at most `release_ms`                    -> crash
//   an error  the call fails, and the node may acknowledge several writes; with `live_ms`,
//             it then lives on until it is at the point again                                  -> crash
//
// If the point does not come in time, the node crashes wherever it is. Rare work such as a compaction begins only after
// many writes, and a node that is killed every second never gets there. So any long wait comes with a heavy load.
import { callErrors, isReadPoint, needsOrderAtStart, partOf, type FailedBytes } from "../../../cluster/index.js";
import type {
  CallError,
  Cluster,
  InterceptorOrder,
  NodeName,
  NodeStatus,
  Point,
  PowerCut,
} from "../../../cluster/index.js";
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
  readonly retries?: number;
  readonly behind_ms?: number;
  readonly absent_ms?: number;
  readonly stop?: "kill" | "terminate";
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
/** A serving node gets this much more time to reach a rare point. */
const rareWorkMs = 3_000;
/** A node that is not back this long after an error in its start is taken to refuse. */
const startAfterErrorMs = 8_000;
/** A node that starts with this order shows its reads, and none of them is held. */
const watchReads: InterceptorOrder = { point: "read *", skip: Number.MAX_SAFE_INTEGER, act: "hold" };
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
export const isExactPoint = (point: string | undefined): boolean => point?.includes("*") === false;
export const isCallError = (how: string): how is CallError => callErrors.some((error) => error === how);
/** Whether the error is a write that stores only a part of its bytes. */
export const isShortWrite = (how: string): boolean => how === "short" || how === "short-ENOSPC";

/** What the node is doing when the fault strikes. */
export function occasionOf({ starting, operation }: PointSpec): Occasion {
  if (starting === true) return "start";
  return operation === undefined ? "serving" : `operation ${operation}`;
}

/** Whether the fault may strike at any change of a serving node, and so has the time to wait for a rare one. */
export const waitsForRareWork = (spec: PointSpec): boolean =>
  occasionOf(spec) === "serving" && spec.point === undefined && spec.behind_ms === undefined && spec.how !== "release";

/** What the interceptor is to do at the point. */
function actOf({ how, point }: PointSpec): InterceptorOrder["act"] {
  if (how === "hold" || how === "release" || isReadPoint(point)) return "hold";
  // A change that is to fail is first held, together with all other changes of files. The interceptor can then tell
  // exactly which bytes are missing because of the error.
  return isShortWrite(how) ? "hang-write" : "hang";
}

const hasJoined = ({ ready, groups }: NodeStatus): boolean => ready && groups.every(({ leader }) => leader !== null);
const never = (): Promise<never> => new Promise(() => undefined);

/** One fault's wait for one node. */
export class PointWait {
  /** The bytes that are missing from the node's files because the call was made to fail. */
  files: readonly FailedBytes[] = [];
  /** How many writes were acknowledged after the error. Undefined if no call has failed. */
  writesAfterError: number | undefined;
  /** How many calls at the point pass first. A repeat needs this number, which may be less than the plan's. */
  skip: number;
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
    this.skip = spec.skip ?? 0;
  }

  /**
   * Calls `inject` when the node is at the point, and returns that point. If the node does not come to one, `inject` is
   * called all the same, and the result is null. With `starting`, the node must be stopped.
   */
  async injectAtPoint(inject: () => Promise<unknown>): Promise<Point | null> {
    try {
      const point = await (this.spec.how === "release" ? this.#holdAndRelease() : this.#holdOrFail());
      // A node that takes no writes may be stuck in its start, where it would not heed a signal.
      if ((this.writesAfterError ?? 0) > 0) await this.#tryOrderlyStop();
      await inject();
      this.control.points.injected(this.spec, point);
      return point;
    } finally {
      this.#finished.abort();
      // If this method has thrown, the node may still be alive, and its held call must not wait for ever.
      await partOf(this.cluster, "interceptors").release(this.node);
    }
  }

  /** Stops the node, so that the fault can start it with an order. */
  async stopBeforeStart(): Promise<void> {
    const { control, node } = this;
    // A failed read often costs only the last commit, which must therefore be one that nothing overwrites.
    if (isReadPoint(this.spec.point)) await control.aroundDiskError(async () => true);
    await this.#tryOrderlyStop();
    await control.stopAndWait(node, "kill");
  }

  /** With `stop: terminate`, gives the node some seconds to end by itself before it is killed. */
  async #tryOrderlyStop(): Promise<void> {
    const { control, node } = this;
    if (this.spec.stop !== "terminate") return;

    // The signal fails if the node has ended at its error. The kill that follows reports any other problem.
    await control.stop(node, "terminate").catch(() => undefined);
    await control.waitForState(node, "exited");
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
    if (needsOrderAtStart(pattern) && !isStart) {
      await this.stopBeforeStart();
      await this.#startWatchingReads();
    }

    points.enter(this.node, occasion);
    if (pattern !== undefined && isExactPoint(pattern))
      return this.#waitAt(pattern, namedPointTimeoutMs + (occasion === "serving" ? rareWorkMs : 0));
    if (pattern !== undefined && isReadPoint(pattern))
      return isStart ? this.#reachReadOfStart(pattern) : this.#reachLaterRead(pattern);

    // The points of an admin action are unknown until it has run once, so the first fault lets it run undisturbed.
    if (isNewOccasion) await this.control.withTimeout(namedPointTimeoutMs, () => this.#performAdminAction());
    const anyPoint = pattern ?? "write *";
    const tier = points.tiers[this.node];

    if (points.needsLongLife(this.spec, tier)) {
      points.memory.hasWatchedLongLife = true;
      this.control.requestHeavyLoad(rareWorkMs);
      await this.control.wait(rareWorkMs);
    }

    // First come the points that no run has tried. The fault takes whichever of them the node reaches first.
    const { untried, misses, extraMs } = points.memory.awaited(this.spec, tier);
    const [firstUntried, ...otherUntried] = untried;
    if (firstUntried !== undefined) {
      // With `starting`, `extraMs` has been spent already, as the time for which the node stayed down.
      const waitMs = chosenPointTimeoutMs + (isStart ? 0 : extraMs) + (waitsForRareWork(this.spec) ? rareWorkMs : 0);
      this.skip = 0;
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

  async #startWatchingReads(): Promise<void> {
    const { cluster, control, node } = this;
    control.points.enter(node, "start");
    await partOf(cluster, "interceptors").arm(node, watchReads);
    await cluster.processes.start(node);
    await control.waitUntilJoined(node, never());
  }

  /**
   * Starts the node, and waits at one of its reads. A recovery reads the header of a file with other code than its last
   * record, so the call matters as much as the point. The first such fault counts the calls in an undisturbed start.
   */
  async #reachReadOfStart(pattern: string): Promise<Point | null> {
    const { control, node } = this;
    const { points } = control;
    const tier = points.tiers[node];
    if (!points.tiersWithKnownReads.has(tier)) {
      await this.#startWatchingReads();
      await this.stopBeforeStart();
      points.tiersWithKnownReads.add(tier);
    }

    const chosen = points.choose(this.spec, tier);
    this.skip = chosen === null ? 0 : this.skip % points.callsPerStartAt(chosen);
    const reached = await this.#waitAt(chosen ?? pattern, chosenPointTimeoutMs);
    if (reached === null && chosen !== null) points.missed(chosen, "start");
    return reached;
  }

  /** Waits until a running node reads, at first only at the points that have had no fault. */
  async #reachLaterRead(pattern: string): Promise<Point | null> {
    const { points } = this.control;
    const [first = pattern, ...others] = points.withoutFault(this.spec, points.tiers[this.node]);
    this.skip = 0;

    const reached = await this.#waitAt(first, 2 * chosenPointTimeoutMs, others);
    return reached ?? (first === pattern ? null : this.#waitAt(pattern, chosenPointTimeoutMs));
  }

  /**
   * Arms the interceptor for `point` and `others`. Returns the point at which it holds a call within `forMs`, or null.
   */
  async #waitAt(
    point: Point,
    forMs: number,
    others: readonly Point[] = [],
    order = { act: actOf(this.spec), skip: this.skip },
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
        if (forMs > rareWorkMs) void this.#loadHeavily(done);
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
    if (isAlive && !isReadPoint(point)) await this.control.wait(heldMs);
    return point;
  }

  /**
   * Makes the held call fail, and lets the node go on, but not so far that it could repair what the error has caused.
   * Returns false if the node has exited.
   */
  async #failCall(error: CallError, point: Point): Promise<boolean> {
    const { control, node } = this;
    const { live_ms: liveMs, power_cut: cutsPower = false, retries } = this.spec;
    const interceptors = partOf(this.cluster, "interceptors");

    const failedAtMs = control.nowMs();
    this.writesAfterError = await control.aroundDiskError(async () => {
      // A failed sync drops the unsynced data only if a power cut follows. A plain kill must not lose any data.
      this.files = await interceptors.fail(node, error, cutsPower, retries);
      if (cutsPower && liveMs === undefined) {
        // A later sync would save the data that the power cut is to drop, so all further syncs are held.
        await interceptors.arm(node, { point: "sync *", skip: 0, act: "hold" });
        return false;
      }
      return this.#canTakeWrites();
    });
    if (liveMs === undefined) return true;

    const restMs = failedAtMs + liveMs - control.nowMs();
    const hasExited = await control.pollUntil(() => control.hasExited(node), restMs, Math.min(liveMs, exitPollMs));
    if (hasExited) return false;
    if (isReadPoint(point)) return true;

    // The node is held when it next comes to the same point. If it went on, a new snapshot could replace the broken
    // one, or further records could hide the lost one.
    await this.#waitAt(point, chosenPointTimeoutMs, [], { act: "hang", skip: 0 });
    return true;
  }

  /** Waits until a node that got its error in a start is back. Returns false if it refuses to start. */
  async #canTakeWrites(): Promise<boolean> {
    const { control, node } = this;
    if (this.spec.starting !== true) return true;

    const status = await control.withTimeout(startAfterErrorMs, (done) => control.waitForStatus(node, hasJoined, done));
    return status !== null;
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
        ? never()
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

  async #loadHeavily(done: AbortSignal): Promise<void> {
    // A busy point comes by itself in this time.
    await this.control.wait(heldMs);
    while (!done.aborted) {
      this.control.requestHeavyLoad(heldMs);
      await this.control.wait(heldMs);
    }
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
