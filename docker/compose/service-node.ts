// A node that is a service of a compose file. Compose has created and started its container, and Minos takes it over.
//
// Besides what ContainerNode does, this class stops the node as `docker stop` would, and decides when a restarted node
// is ready: when its health check passes, or without a check, when it listens on as many ports as before.
import { join } from "node:path";
import type { Readable } from "node:stream";
import { setTimeout as elapse } from "node:timers/promises";
import type Docker from "dockerode";
import { messageOf, unlessAborted, within, withLimit } from "../../common/index.js";
import {
  assertionsInside,
  ClusterError,
  listeningSockets,
  type NetworkLeftovers,
  type ResetResult,
  type SystemFailed,
  type LoopDisk,
  type RealNode,
} from "../../cluster/index.js";
import {
  bootReportsInside,
  callEngine,
  ContainerNode,
  unpackArchive,
  type ContainerEvent,
  type ContainerNodeOptions,
} from "../index.js";
import type { Mount } from "./file/model.js";
import { healthCommandOf, healthEveryMs, whyUnhealthy } from "./health.js";
import { ServiceDisks } from "./service-disks.js";
import { rejectFileAccess } from "./unsupported.js";
import { endedAtBoot } from "./start.js";
import { writableMountsOf } from "./trust/trust.js";

export interface ServiceNodeOptions extends ContainerNodeOptions {
  /** The engine's description of the container when it became ready. */
  readonly inspection: Docker.ContainerInspectInfo;
  /** How long the node may take to end after its stop signal. */
  readonly graceMs: number;
  /** The node's disk in a run with power cuts, and otherwise null. */
  readonly disk: LoopDisk | null;
  /** The mounts with the node's data, or a sentence that says why it has none. */
  readonly data: readonly Mount[] | string;
  /** Resets the node's network state (network-reset.ts). Resolves to null if the engine does that itself. */
  readonly resetNetwork: () => Promise<ResetResult | null>;
  readonly networkLeftovers: NetworkLeftovers;
}

/** The time limit of a health check that names none. This is also Docker's default. */
const defaultHealthLimitMs = 30_000;
/** How long a pause waits for a health check that is under way. */
const checkStartsWithinMs = 2_000;
/** How long to wait until a restarted node listens on all its ports, and how often to look. */
const portWait = { withinMs: 10_000, pollMs: 50 } as const;

export class ServiceNode extends ContainerNode<ServiceNodeOptions> implements RealNode {
  /** What the engine reported about the current container when Minos first inspected it. An upgrade replaces it. */
  inspection = this.options.inspection;
  /** During `startIn`, the function that creates the new container. */
  #replace: (() => Promise<Docker.ContainerInspectInfo>) | null = null;
  /**
   * The node's state as Minos tracks it from its own actions, the health checks and the engine's events. Minos polls
   * the status of each node often, and asking the engine each time would cost too much.
   */
  #state: "healthy" | "starting" | "paused" | "stopped" = "healthy";
  #stateBeforePause: "healthy" | "starting" = "healthy";
  /** The health check that is under way. It resolves to why the node is not ready, or to null. */
  #runningCheck: Promise<string | null> | null = null;
  /** Kills the node when its grace period is over. */
  #killTimer: NodeJS.Timeout | undefined;
  /** Counts the starts, so that a health check from before a restart cannot mark the new process as healthy. */
  #startCount = 0;
  /** The number of sockets on which the node listens when it is up. */
  #expectedPortCount = 0;
  #resolvedDisks: { readonly containerId: string; readonly disks: ServiceDisks } | null = null;
  /** The reset of the network that has begun since the last start, if any. */
  #networkReset: Promise<ResetResult | null> | null = null;

  /** Follows the container's log during the boot, while its restart policy is still in force. */
  async watch(): Promise<void> {
    const { docker, inspection, node } = this.options;
    this.use(docker.getContainer(inspection.Id));
    await this.log.followStarted(docker, this.container(), node);
  }

  /**
   * Returns the boot's failure if the container has ended for good, and otherwise null. With `mayBeJob`, the service
   * may be a job, which does one task and exits, so code 0 is no failure.
   */
  async bootFailure(mayBeJob: boolean): Promise<SystemFailed | null> {
    const { Running, ExitCode } = (await this.inspect()).State;
    if (Running || (mayBeJob && ExitCode === 0)) return null;
    return endedAtBoot(this.node, ExitCode, this.log.path, await this.log.tail());
  }

  /**
   * Turns the restart policy off, so that the engine cannot hide a crash. From now on, only Minos starts the container.
   * Returns true if the node runs, and false if it is a job that has finished. Rejects after any other exit.
   */
  async takeOver(mayBeJob: boolean): Promise<boolean> {
    const { docker, inspection, node } = this.options;
    const container = this.container();
    await callEngine(`end the restart policy of ${node}`, () => container.update({ RestartPolicy: { Name: "no" } }));
    await this.adopt();

    const { Status, ExitCode, StartedAt } = (await this.inspect()).State;
    // The restart policy has started the container again during the boot, and the log must follow the new process.
    if (StartedAt !== inspection.State.StartedAt) {
      // The follower watches the log for crashes, and calls the time from one start to the next exit a life.
      await this.options.follower.beginLife();
      await this.log.followStarted(docker, container, node, StartedAt);
    }

    this.#expectedPortCount = await this.#countPorts();
    if (Status === "running") return true;
    if (!mayBeJob || ExitCode !== 0) throw endedAtBoot(node, ExitCode, this.log.path, await this.log.tail());
    this.#state = "stopped";
    return false;
  }

  async #countPorts(): Promise<number> {
    const [pid] = await this.pids();
    return pid === undefined ? 0 : listeningSockets(pid).length;
  }

  /**
   * Waits until the node listens on as many ports as before, or until the time is up, and returns null. If the node is
   * paused or stopped meanwhile, returns a sentence that says so.
   * Without this wait, a node would count as ready at once, and faults that aim at its start would miss it.
   */
  async #whyNotListening(): Promise<string | null> {
    const giveUpMs = performance.now() + portWait.withinMs;
    while (this.#state === "starting") {
      const portCount = await this.#countPorts().catch(() => 0);
      if (portCount >= this.#expectedPortCount || performance.now() >= giveUpMs) {
        // The node may have needed a port only in an earlier role, such as that of the leader. So if the time ran out,
        // later starts wait only for the ports that it has now.
        this.#expectedPortCount = Math.min(this.#expectedPortCount, portCount);
        return null;
      }
      await elapse(portWait.pollMs);
    }
    return `${this.node} is ${this.#state}`;
  }

  protected async beforeStart(): Promise<void> {
    clearTimeout(this.#killTimer);
    if (this.#replace !== null) {
      this.inspection = await this.#replace();
      this.use(this.options.docker.getContainer(this.inspection.Id));
    }
    await this.options.disk?.beforeStart();

    // The leftovers are recorded only now, so that they cannot excuse the exit that came before them.
    const result = await this.#resetNetworkOnce();
    if (result !== null) this.options.networkLeftovers.afterReset(result);
    this.#networkReset = null;
  }

  #resetNetworkOnce(): Promise<ResetResult | null> {
    this.#networkReset ??= this.options.resetNetwork();
    return this.#networkReset;
  }

  /** Starts the node in a new container. `replace` creates that container once the old one's exit has been reported. */
  async startIn(replace: () => Promise<Docker.ContainerInspectInfo>): Promise<void> {
    this.#replace = replace;
    await this.start().finally(() => {
      this.#replace = null;
    });
  }

  override async start(): Promise<void> {
    await super.start();
    this.#startCount += 1;
    this.#state = "starting";
  }

  /**
   * Sends SIGKILL, or for any other signal acts like `docker stop`: sends the service's own stop signal, and kills the
   * node when its grace period is over.
   */
  override async end(signal: string): Promise<void> {
    const { inspection } = this;
    const { graceMs } = this.options;
    const isKill = signal === "SIGKILL";
    const { StopSignal = "SIGTERM" } = inspection.Config as { readonly StopSignal?: string };
    await super.end(isKill ? signal : StopSignal);

    if (this.#state === "stopped") return;
    this.#state = "stopped";
    clearTimeout(this.#killTimer);
    // A program that is process 1 ignores a signal for which it has no handler, so the stop signal may have no effect.
    if (!isKill) this.#killTimer = setTimeout(() => void this.#killAfterGrace(), graceMs).unref();
  }

  async #killAfterGrace(): Promise<void> {
    // This bypasses `end`, so that the exit is still attributed to the stop signal.
    const isKilled = await callEngine(`kill ${this.node}`, () => this.container().kill()).then(
      () => true,
      () => false,
    );
    if (isKilled) this.log.note(`minos: ${this.node} did not end within its grace period, and was killed`);
  }

  override async pause(): Promise<void> {
    const before = this.#state;
    if (before === "healthy" || before === "starting") {
      this.#stateBeforePause = before;
      this.#state = "paused";
    }

    // A health check that is just starting would freeze with the container, so it gets a moment to finish first.
    if (this.#runningCheck !== null) await within(checkStartsWithinMs, this.#runningCheck);
    await super.pause().catch((error: unknown) => {
      if (this.#state === "paused") this.#state = before;
      throw error;
    });
  }

  override async resume(): Promise<void> {
    await super.resume();
    if (this.#state === "paused") this.#state = this.#stateBeforePause;
  }

  override async handleEvent(event: ContainerEvent): Promise<void> {
    if (event.action === "die") {
      clearTimeout(this.#killTimer);
      this.#state = "stopped";
      // A node that is down must neither send nor answer at an address that it has taken, so the reset does not wait
      // for the next start. That start reports a failure.
      this.#resetNetworkOnce().catch(() => undefined);
    }
    await super.handleEvent(event);
  }

  /** Rejects with the reason, unless the node runs and has passed its health check since its last start. */
  async assertReady(signal: AbortSignal): Promise<void> {
    if (this.#state === "healthy") return;
    if (this.#state !== "starting") throw new ClusterError(`${this.node} is not ready: it is ${this.#state}`);

    // A slow check may outlast one poll of the status. The next poll then awaits the same check.
    this.#runningCheck ??= this.#checkHealth().finally(() => {
      this.#runningCheck = null;
    });
    const failure = await unlessAborted(signal, this.#runningCheck);
    if (failure !== null) throw new ClusterError(failure);
  }

  /** Runs one check, and returns why the node is not ready, or null if it is. */
  async #checkHealth(): Promise<string | null> {
    const { inspection } = this;
    const { docker } = this.options;
    const command = healthCommandOf(inspection);
    const startCountAtBegin = this.#startCount;
    const timeoutNs = inspection.Config.Healthcheck?.Timeout ?? 0;
    const limitMs = timeoutNs / 1e6 || defaultHealthLimitMs;

    const failure =
      command === null
        ? await this.#whyNotListening()
        : await withLimit(new AbortController().signal, limitMs, (limited) =>
            whyUnhealthy(docker, this.container(), command, limited),
          ).catch((error: unknown) => `its health check failed: ${messageOf(error)}`);

    // The pause after a failure keeps the polls of the status from running checks back to back.
    if (failure !== null) await elapse(healthEveryMs);
    else if (startCountAtBegin === this.#startCount && this.#state === "starting") this.#state = "healthy";
    return failure;
  }

  attachLine(): Promise<string> {
    return this.attachLineFor("sh", "");
  }

  /** Copies each writable volume into `directory`, below the path that the volume has in the container. */
  async copyVolumes(directory: string): Promise<void> {
    for (const { Destination: path } of writableMountsOf(this.inspection)) {
      if (path === assertionsInside || path === bootReportsInside) continue;
      const action = `copy ${path} of ${this.node}`;
      const archive = await callEngine(action, () => this.container().getArchive({ path }));
      await callEngine(action, () => unpackArchive(archive as Readable, join(directory, path, "..")));
    }
  }

  override close(): void {
    clearTimeout(this.#killTimer);
    super.close();
  }

  readonly readDisk: RealNode["readDisk"] = async (isWanted) => (await this.#disks()).read(isWanted);
  readonly writeDamage: RealNode["writeDamage"] = async (damage) => (await this.#disks()).writeDamage(damage);

  /** Resolving the paths takes many calls of the engine, so the result is kept as long as the container is. */
  async #disks(): Promise<ServiceDisks> {
    const { Id, Mounts } = this.inspection;
    if (this.#resolvedDisks?.containerId === Id) return this.#resolvedDisks.disks;

    const mountPaths = Mounts.map(({ Destination }) => Destination);
    const disks = await ServiceDisks.of(this.node, this.container(), this.options.data, mountPaths);
    this.#resolvedDisks = { containerId: Id, disks };
    return disks;
  }

  readonly wipe = rejectFileAccess;
}
