// The interceptors of all nodes of a real cluster. An interceptor is a helper process that can hold a node at a crash
// point, just before it changes a file or logs a line (contract.ts), and can change its clocks. This class passes each
// request on to the `NodeInterceptor` of its node, and passes the events of all interceptors on to the listeners.
import { join } from "node:path";
import { allOrFirstError, runsInImage, UsageError } from "../../../common/index.js";
import { underlyingCapability, type CapabilityName } from "../../capabilities.js";
import { requireBooted, type ClusterEvent } from "../../cluster.js";
import type { ExpectedExits } from "../../expected-exits.js";
import type { NodeName } from "../../names.js";
import type { LoopDisk } from "../loop-disk.js";
import { scratchFolder } from "../private-folder.js";
import type {
  CallError,
  FailedBytes,
  InterceptorEvent,
  InterceptorOrder,
  Interceptors,
  Point,
  Threads,
} from "./contract.js";
import { isReadPoint } from "./contract.js";
import type { SharedClock } from "./node-clock.js";
import { NodeInterceptor } from "./node-interceptor.js";
import { unsupportedByInterceptors } from "./program.js";

/**
 * Listeners are told about at most this many distinct crash points of files, and as many of reads and of log lines.
 * The limit guards against a node whose file names or log lines never repeat.
 */
const maxPoints = 512;

function kindOf(point: Point): "files" | "reads" | "lines" {
  if (point.startsWith("log ")) return "lines";
  return isReadPoint(point) ? "reads" : "files";
}

export class RealInterceptors implements Interceptors {
  readonly #interceptors = new Map<NodeName, NodeInterceptor>();
  readonly #listeners = new Set<(event: InterceptorEvent) => void>();
  readonly #knownPoints = { files: new Set<Point>(), reads: new Set<Point>(), lines: new Set<Point>() };
  #hasReportedLimit = false;
  /** Undefined unless the run has a faster clock. */
  #sharedClock: SharedClock | undefined;

  constructor(
    private readonly exits: ExpectedExits,
    private readonly emit: (event: ClusterEvent) => void,
    private readonly disks: ReadonlyMap<NodeName, LoopDisk> = new Map(),
  ) {}

  listen(listener: (event: InterceptorEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  async arm(node: NodeName, order: InterceptorOrder): Promise<void> {
    await requireBooted(this.of(node), `an interceptor for ${node}`).arm(order);
  }

  async fail(node: NodeName, error: CallError, losesData: boolean, retries = 0): Promise<readonly FailedBytes[]> {
    const disk = losesData ? requireBooted(this.disks.get(node), "disks that can lose power") : undefined;
    return requireBooted(this.of(node), `an interceptor for ${node}`).fail(error, disk, retries);
  }

  async release(node: NodeName): Promise<void> {
    await this.of(node)?.release();
  }

  readonly threads: Threads = {
    hold: async (node, order) => requireBooted(this.of(node)?.threads, "threads that can be held").hold(order),
    release: async (node, order) => this.of(node)?.threads?.release(order),
    whyImpossible: (node) => this.of(node)?.threads?.whyImpossible ?? null,
    whyIncomplete: (node) => this.of(node)?.threads?.whyIncomplete ?? null,
  };

  /** The node's interceptor. Undefined unless the run uses crash points, held threads, faults of clocks or a faster clock. */
  of(node: NodeName): NodeInterceptor | undefined {
    return this.#interceptors.get(node);
  }

  /** The node's clock. Throws ClusterError unless the run has faults of clocks. */
  clockOf(node: NodeName): NodeInterceptor["clock"] & object {
    return requireBooted(this.of(node)?.clock, "clocks that can be changed");
  }

  /**
   * Gives each node an interceptor, if the run needs one. `prepared` lists the capabilities that it will use.
   * The clocks of all nodes run `clockRate` times as fast as the machine's.
   */
  async open(
    nodes: readonly NodeName[],
    directoryOf: (node: NodeName) => string,
    prepared: readonly CapabilityName[],
    clockRate = 1,
  ) {
    // The keys of this object are the capabilities that need an interceptor, whether this machine supports them or not.
    const abilities = prepared.map(underlyingCapability).filter((name) => name in unsupportedByInterceptors());
    if (abilities.length === 0) return;

    const report = (event: InterceptorEvent) => this.#report(event);
    this.#sharedClock = clockRate === 1 ? undefined : { speed: clockRate, originMs: Date.now() };
    const commonOptions = { exits: this.exits, emit: this.emit, report, abilities, sharedClock: this.#sharedClock };
    for (const node of nodes) {
      // A folder that a virtual machine shares with its host may be unable to hold sockets.
      const directory = runsInImage() ? scratchFolder("interceptor") : join(directoryOf(node), "interceptor");
      this.#interceptors.set(node, new NodeInterceptor({ ...commonOptions, node, directory }));
    }
    await allOrFirstError([...this.#interceptors.values()].map((interceptor) => interceptor.open()));
  }

  /**
   * Call this when the cluster has booted. Throws UsageError if the boot has shown that a node's clock cannot work. If
   * that shows only later, it ends the run with an error instead.
   */
  endBoot(): void {
    const refusal = this.refusalOfClocks(false);
    if (refusal !== null) throw refusal;
    for (const interceptor of this.#interceptors.values()) interceptor.hasBooted = true;
  }

  /** The error that refuses the run if a node's clock cannot work, or null. `hasFailed` says that the boot failed. */
  refusalOfClocks(hasFailed: boolean): UsageError | null {
    const refused = this.#sharedClock === undefined ? "faults of clocks are refused" : "the highest speed is 1";
    for (const interceptor of this.#interceptors.values()) {
      const obstacle = interceptor.obstacleAtBoot(hasFailed);
      if (obstacle !== null) return new UsageError(`${refused}: ${obstacle.why}`, obstacle.advice);
    }
    return null;
  }

  /** Calls `pause`, which pauses the node, once the node's interceptor is ready for the pause. */
  pausing<T>(node: NodeName, pause: () => Promise<T>): Promise<T> {
    return this.of(node)?.pausing(pause) ?? pause();
  }

  /** Calls `removeNodes`, and then closes the interceptors. Closing them first would let a held call take effect. */
  async closeAfter<T>(removeNodes: () => Promise<T>): Promise<T> {
    for (const interceptor of this.#interceptors.values()) interceptor.expectEnd("SIGKILL");
    try {
      return await removeNodes();
    } finally {
      for (const interceptor of this.#interceptors.values()) interceptor.close();
      this.#interceptors.clear();
    }
  }

  #report(event: InterceptorEvent): void {
    const kind = kindOf(event.point);
    const known = this.#knownPoints[kind];
    if (known.size < maxPoints) known.add(event.point);

    if (event.type === "reached" || known.has(event.point)) {
      for (const listener of this.#listeners) listener(event);
    } else if (!this.#hasReportedLimit) {
      this.#hasReportedLimit = true;
      this.emit({ type: "notice", detail: `Minos learns only the first ${maxPoints} crash points of ${kind}` });
    }
  }
}
