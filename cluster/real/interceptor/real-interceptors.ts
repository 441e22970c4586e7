// The interceptors of a real cluster. docs/deep.md explains them.
import { join } from "node:path";
import { allOrFirstError, UsageError } from "../../../common/index.js";
import type { CapabilityName } from "../../capabilities.js";
import { made, type ClusterEvent } from "../../cluster.js";
import type { ExpectedExits } from "../../expected-exits.js";
import type { NodeName } from "../../names.js";
import type { LoopDisk } from "../loop-disk.js";
import type { CallError, FailedBytes, InterceptorEvent, InterceptorOrder, Interceptors, Point } from "./contract.js";
import { NodeInterceptor } from "./node-interceptor.js";
import { unsupportedByInterceptors } from "./program.js";

/** The limit for the points of files, and again for those of log lines. */
const maxPoints = 512;

export class RealInterceptors implements Interceptors {
  readonly #interceptors = new Map<NodeName, NodeInterceptor>();
  readonly #listeners = new Set<(event: InterceptorEvent) => void>();
  readonly #known = { files: new Set<Point>(), lines: new Set<Point>() };
  #hasToldLimit = false;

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
    await made(this.of(node), `an interceptor for ${node}`).arm(order);
  }

  async fail(node: NodeName, error: CallError, losesData: boolean): Promise<readonly FailedBytes[]> {
    const disk = losesData ? made(this.disks.get(node), "disks that can lose power") : undefined;
    return made(this.of(node), `an interceptor for ${node}`).fail(error, disk);
  }

  async release(node: NodeName): Promise<void> {
    await this.of(node)?.release();
  }

  /** Undefined unless crash points or clocks were prepared. */
  of(node: NodeName): NodeInterceptor | undefined {
    return this.#interceptors.get(node);
  }

  clockOf(node: NodeName): NodeInterceptor["clock"] & object {
    return made(this.of(node)?.clock, "clocks that can be changed");
  }

  /** Gives each node an interceptor, if one of the prepared abilities needs it. */
  async open(nodes: readonly NodeName[], directoryOf: (node: NodeName) => string, prepared: readonly CapabilityName[]) {
    const abilities = prepared.filter((name) => name in unsupportedByInterceptors());
    if (abilities.length === 0) return;
    const report = (event: InterceptorEvent) => this.#report(event);
    const shared = { exits: this.exits, emit: this.emit, report, abilities };
    for (const node of nodes) {
      const directory = join(directoryOf(node), "interceptor");
      this.#interceptors.set(node, new NodeInterceptor({ ...shared, node, directory }));
    }
    await allOrFirstError([...this.#interceptors.values()].map((interceptor) => interceptor.open()));
  }

  /** Throws `refusalOfClocks`, if there is one. From now on, an obstacle to a clock ends the run. */
  endBoot(): void {
    const refusal = this.refusalOfClocks(false);
    if (refusal !== null) throw refusal;
    for (const interceptor of this.#interceptors.values()) interceptor.hasBooted = true;
  }

  /** Refuses the run if the boot has shown that a node's clock cannot work. `hasFailed`: a node did not boot. */
  refusalOfClocks(hasFailed: boolean): UsageError | null {
    const [first] = [...this.#interceptors.values()].flatMap((one) => one.obstacleAtBoot(hasFailed) ?? []);
    return first === undefined ? null : new UsageError(`faults of clocks are refused: ${first.why}`, first.advice);
  }

  pausing<T>(node: NodeName, pause: () => Promise<T>): Promise<T> {
    return this.of(node)?.pausing(pause) ?? pause();
  }

  /** Closes the interceptors when `removeNodes` is done. Earlier, a held call would run. */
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
    const kind = event.point.startsWith("log ") ? "lines" : "files";
    const known = this.#known[kind];
    if (known.size < maxPoints) known.add(event.point);
    if (event.type === "reached" || known.has(event.point)) for (const listener of this.#listeners) listener(event);
    else if (!this.#hasToldLimit) {
      this.#hasToldLimit = true;
      this.emit({ type: "notice", detail: `Minos learns only the first ${maxPoints} crash points of ${kind}` });
    }
  }
}
