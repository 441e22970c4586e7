// Waits for one node at a crash point, and brings it to the moment of the injection.
import { callErrors, partOf, type FailedBytes } from "../../../cluster/index.js";
import type { CallError, Cluster, InterceptorOrder, NodeName, Point, PowerCut } from "../../../cluster/index.js";
import type { NodeControl } from "../node-control.js";
import type { Occasion } from "./coverage.js";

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

/** The node's other threads run ahead for this long. */
export const heldMs = 200;
export const defaultReleaseMs = 40;
/** How long to wait for a point that a plan names, and for one that Minos has chosen. */
const timeoutMs = { named: 5_000, chosen: 700 } as const;
/** So many requests for the admin action queue up behind a held call. */
const queued = 3;
/** If the admin action does not wait for a held call, the node is held at another point, up to this many. */
const maxReleases = 3;
const adminActionGapMs = 50;
const exitPollMs = 50;

export const isExactPoint = (point: string | undefined): point is Point => point?.includes("*") === false;
export const isCallError = (how: string): how is CallError => callErrors.some((error) => error === how);
export const isShortWrite = (how: string): boolean => how === "short" || how === "short-ENOSPC";
export const occasionOf = ({ starting, operation }: PointSpec): Occasion =>
  starting === true ? "start" : operation === undefined ? "serving" : `operation ${operation}`;

/** Before an error, all changes of files wait, so that the interceptor knows what the call leaves out. */
function orderOf({ how, skip = 0 }: PointSpec): Pick<InterceptorOrder, "act" | "skip"> {
  if (isShortWrite(how)) return { act: "hang-write", skip };
  return { act: how === "hold" || how === "release" ? "hold" : "hang", skip };
}

export class PointWait {
  /** What the error has kept from the node's files. */
  files: readonly FailedBytes[] = [];
  readonly #over = new AbortController();
  #isStopped: boolean;

  constructor(
    private readonly cluster: Cluster,
    private readonly control: NodeControl,
    private readonly node: NodeName,
    private readonly spec: PointSpec,
  ) {
    this.#isStopped = spec.starting === true;
  }

  /**
   * Calls `inject` at the point, and returns that point. Null: the node did not come, and got the fault
   * elsewhere. With `starting`, the node must be stopped.
   */
  async injectAtPoint(inject: () => Promise<unknown>): Promise<Point | null> {
    try {
      const point = await (this.spec.how === "release" ? this.#holdAndRelease() : this.#hold());
      await inject();
      this.control.points.injected(this.spec, point);
      return point;
    } finally {
      this.#over.abort();
      // After an error, the node may live on, and must not wait for ever.
      await partOf(this.cluster, "interceptors").release(this.node);
    }
  }

  async #reach(): Promise<Point | null> {
    const { point: pattern, skip = 0, starting: isStart = false } = this.spec;
    const { points } = this.control;
    const occasion = occasionOf(this.spec);
    const isNew = !points.hasWatched(occasion);
    points.enter(this.node, occasion);
    if (isExactPoint(pattern)) return this.#waitAt(pattern, timeoutMs.named);
    if (isNew) await this.control.withTimeout(timeoutMs.named, () => this.#operate());
    const anywhere = pattern ?? "write *";
    const tier = points.tiers[this.node];
    const { untried, misses, extraMs } = points.memory.awaited(this.spec, tier);
    if (untried[0] !== undefined) {
      const first = await this.#waitAt(untried[0], timeoutMs.chosen + (isStart ? 0 : extraMs), untried.slice(1));
      if (first !== null) return first;
      points.memory.misses.push(...misses);
      if (isStart) return this.#waitAt(anywhere, timeoutMs.chosen);
    }
    const chosen = points.choose(this.spec, tier) ?? anywhere;
    const reached = await this.#waitAt(chosen, (1 + Math.min(skip, 2)) * timeoutMs.chosen);
    if (reached !== null || chosen === anywhere) return reached;
    points.missed(chosen, occasion);
    return isStart ? null : this.#waitAt(anywhere, timeoutMs.chosen);
  }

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
      if (this.#isStopped) {
        this.#isStopped = false;
        await cluster.processes.start(node);
        await control.waitUntilJoined(node, reached);
      }
      return await control.withTimeout(forMs, (done) => {
        void this.#keepOperating(done);
        return reached;
      });
    } finally {
      stopListening();
    }
  }

  async #hold(): Promise<Point | null> {
    const { how } = this.spec;
    const point = await this.#reach();
    if (point === null) return null;
    if (!isCallError(how) || (await this.#livesThrough(how, point))) await this.control.wait(heldMs);
    return point;
  }

  /** Fails the call, and lets the node go on until it would repair the damage. False if it has ended by then. */
  async #livesThrough(error: CallError, point: Point): Promise<boolean> {
    const { control, node } = this;
    const { live_ms: liveMs, power_cut: cutsPower = false } = this.spec;
    const interceptors = partOf(this.cluster, "interceptors");
    // Only a power cut asks for durability, so only then may a failed sync lose data.
    this.files = await interceptors.fail(node, error, cutsPower);
    if (liveMs === undefined) {
      // The next sync would save what the cut is to drop.
      if (cutsPower) await interceptors.arm(node, { point: "sync *", skip: 0, act: "hold" });
      return true;
    }
    if (await control.pollUntil(() => control.hasExited(node), liveMs, Math.min(liveMs, exitPollMs))) return false;
    // The next snapshot would replace a broken one, and the next records would hide a lost one.
    await this.#waitAt(point, timeoutMs.chosen, [], { act: "hang", skip: 0 });
    return true;
  }

  /** Threads queue up behind the held call, and then run in an unusual order. */
  async #holdAndRelease(triesLeft = maxReleases): Promise<Point | null> {
    const { control } = this;
    const { operation, release_ms: releaseMs = defaultReleaseMs } = this.spec;
    const point = await this.#reach();
    if (point === null) return null;
    const answered = (): Promise<unknown> => Promise.all(Array.from({ length: queued }, () => this.#operate()));
    const queue = operation === undefined ? new Promise<never>(() => undefined) : answered();
    const hasQueued = (await control.withTimeout(heldMs, () => queue)) === null;
    await partOf(this.cluster, "interceptors").release(this.node);
    if (!hasQueued && triesLeft > 1 && !isExactPoint(this.spec.point)) {
      control.points.missed(point, occasionOf(this.spec));
      return this.#holdAndRelease(triesLeft - 1);
    }
    // Later work may repair what that order has left on the disk.
    await control.withTimeout(releaseMs, () => queue);
    return point;
  }

  async #keepOperating(done: AbortSignal): Promise<void> {
    while (this.spec.operation !== undefined && !done.aborted) {
      await this.#operate();
      await this.control.wait(adminActionGapMs);
    }
  }

  /** The fault is meant to break the admin action off, so its error says nothing. */
  async #operate(): Promise<void> {
    const { operation } = this.spec;
    if (operation === undefined) return;
    await partOf(this.cluster, "adminActions")
      .perform(operation, this.node, this.#over.signal)
      .catch(() => undefined);
  }
}
