// A node in a container that Compose has created and started.
import { basename, dirname, join, relative } from "node:path";
import type { Readable } from "node:stream";
import { setTimeout as elapse } from "node:timers/promises";
import type Docker from "dockerode";
import { allOrFirstError, messageOf, unlessAborted, within, withLimit } from "../../common/index.js";
import {
  assertionsInside,
  ClusterError,
  listeningSockets,
  type SystemFailed,
  type LoopDisk,
  type RealNode,
} from "../../cluster/index.js";
import {
  ask,
  ContainerNode,
  NodeDisk,
  unpackArchive,
  type ContainerEvent,
  type ContainerNodeOptions,
} from "../index.js";
import { dataDirectoryOf } from "./file/data.js";
import { isWithin } from "./file/host-paths.js";
import type { Mount } from "./file/model.js";
import { healthCommandOf, healthEveryMs, whyUnhealthy } from "./health.js";
import { rejectFileAccess } from "./unsupported.js";
import { endedAtBoot } from "./start.js";

export interface ServiceNodeOptions extends ContainerNodeOptions {
  /** The container, as it was when it became ready. */
  readonly inspection: Docker.ContainerInspectInfo;
  /** How long it may take to end after its stop signal. */
  readonly graceMs: number;
  readonly disk: LoopDisk | null;
  /** The volumes with its data, or why it has none. */
  readonly data: readonly Mount[] | string;
}

const defaultHealthLimitMs = 30_000;
const checkStartsWithinMs = 2_000;
const listen = { withinMs: 10_000, pollMs: 50 } as const;

export class ServiceNode extends ContainerNode<ServiceNodeOptions> implements RealNode {
  /** Its present container, as it was at first. */
  inspection = this.options.inspection;
  #replace: (() => Promise<Docker.ContainerInspectInfo>) | null = null;
  /** What Minos has done to it. Asking the engine for each status would cost too much. */
  #state: "healthy" | "starting" | "paused" | "stopped" = "healthy";
  #stateBeforePause: "healthy" | "starting" = "healthy";
  #check: Promise<string | null> | null = null;
  /** A late kill. */
  #timer: NodeJS.Timeout | undefined;
  /** Counts the starts. */
  #incarnation = 0;
  /** How many ports it listens on when it is up. */
  #ports = 0;

  /** Follows the log of a container that its restart policy still looks after. */
  async watch(): Promise<void> {
    const { docker, inspection, node } = this.options;
    this.use(docker.getContainer(inspection.Id));
    await this.log.followStarted(docker, this.container(), node);
  }

  /** Why the boot has failed, if the container has ended for good. A job may end with code 0. */
  async bootFailure(mayBeJob: boolean): Promise<SystemFailed | null> {
    const { Running, ExitCode } = (await this.inspect()).State;
    return Running || (mayBeJob && ExitCode === 0)
      ? null
      : endedAtBoot(this.node, ExitCode, this.log.path, await this.log.tail());
  }

  /** From now on, only Minos starts the container, so that the engine cannot hide a crash. False: it is a finished job. */
  async takeOver(mayBeJob: boolean): Promise<boolean> {
    const { docker, inspection, node } = this.options;
    const container = this.container();
    await ask(`end the restart policy of ${node}`, () => container.update({ RestartPolicy: { Name: "no" } }));
    await this.adopt();
    const { Status, ExitCode, StartedAt } = (await this.inspect()).State;
    if (StartedAt !== inspection.State.StartedAt) {
      await this.options.follower.beginLife();
      await this.log.followStarted(docker, container, node, StartedAt);
    }
    this.#ports = await this.#countPorts();
    if (Status === "running") return true;
    if (!mayBeJob || ExitCode !== 0) throw endedAtBoot(node, ExitCode, this.log.path, await this.log.tail());
    this.#state = "stopped";
    return false;
  }

  async #countPorts(): Promise<number> {
    const [pid] = await this.pids();
    return pid === undefined ? 0 : listeningSockets(pid).length;
  }

  /** Without a health check, a node is ready once it listens as before. Otherwise faults would miss its start. */
  async #whyNotListening(): Promise<string | null> {
    for (
      const giveUpMs = performance.now() + listen.withinMs;
      this.#state === "starting";
      await elapse(listen.pollMs)
    ) {
      const ports = await this.#countPorts().catch(() => 0);
      if (ports < this.#ports && performance.now() < giveUpMs) continue;
      // It may have had a port only in an earlier role.
      this.#ports = Math.min(this.#ports, ports);
      return null;
    }
    return `${this.node} is ${this.#state}`;
  }

  protected async beforeStart(): Promise<void> {
    clearTimeout(this.#timer);
    if (this.#replace !== null) {
      this.inspection = await this.#replace();
      this.use(this.options.docker.getContainer(this.inspection.Id));
    }
    await this.options.disk?.beforeStart();
  }

  /** Starts it in a new container. `replace` makes that one when the exit of the old one is reported. */
  async startIn(replace: () => Promise<Docker.ContainerInspectInfo>): Promise<void> {
    this.#replace = replace;
    await this.start().finally(() => (this.#replace = null));
  }

  override async start(): Promise<void> {
    await super.start();
    this.#incarnation += 1;
    this.#state = "starting";
  }

  /** Any signal but SIGKILL does what `docker stop` does: the service's own signal, and a kill after its grace period. */
  override async end(signal: string): Promise<void> {
    const { inspection } = this;
    const { graceMs } = this.options;
    const isKill = signal === "SIGKILL";
    await super.end(
      isKill ? signal : ((inspection.Config as { readonly StopSignal?: string }).StopSignal ?? "SIGTERM"),
    );
    if (this.#state === "stopped") return;
    this.#state = "stopped";
    clearTimeout(this.#timer);
    // A program that is process 1 ignores a signal for which it has no handler.
    if (!isKill) this.#timer = setTimeout(() => void this.#killLate(), graceMs).unref();
  }

  async #killLate(): Promise<void> {
    // It is still the stop signal that has asked for its end.
    const isKilled = await ask(`kill ${this.node}`, () => this.container().kill()).then(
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
    // A check that is just starting must not freeze with the container.
    if (this.#check !== null) await within(checkStartsWithinMs, this.#check);
    await super.pause().catch((error: unknown) => {
      if (this.#state === "paused") this.#state = before;
      throw error;
    });
  }

  override async resume(): Promise<void> {
    await super.resume();
    if (this.#state === "paused") this.#state = this.#stateBeforePause;
  }

  override async take(event: ContainerEvent): Promise<void> {
    if (event.action === "die") {
      clearTimeout(this.#timer);
      this.#state = "stopped";
    }
    await super.take(event);
  }

  /** Rejects with the reason unless it runs, and has passed its health check since its last start. */
  async assertReady(signal: AbortSignal): Promise<void> {
    if (this.#state === "healthy") return;
    if (this.#state !== "starting") throw new ClusterError(`${this.node} is ${this.#state}`);
    // A slow check outlasts one question, so the next one awaits the same check.
    this.#check ??= this.#checkHealth().finally(() => (this.#check = null));
    const why = await unlessAborted(signal, this.#check);
    if (why !== null) throw new ClusterError(why);
  }

  async #checkHealth(): Promise<string | null> {
    const { inspection } = this;
    const { docker } = this.options;
    const command = healthCommandOf(inspection);
    const incarnation = this.#incarnation;
    const limitMs = (inspection.Config.Healthcheck?.Timeout ?? 0) / 1e6 || defaultHealthLimitMs;
    const why =
      command === null
        ? await this.#whyNotListening()
        : await withLimit(new AbortController().signal, limitMs, (limited) =>
            whyUnhealthy(docker, this.container(), command, limited),
          ).catch((error: unknown) => `its health check failed: ${messageOf(error)}`);
    if (why !== null) await elapse(healthEveryMs);
    else if (incarnation === this.#incarnation && this.#state === "starting") this.#state = "healthy";
    return why;
  }

  attachLine(): Promise<string> {
    return this.attachLineFor("sh", "");
  }

  /** Copies the content of its volumes, each to a folder with its path. */
  async copyVolumes(directory: string): Promise<void> {
    for (const { Destination: path } of this.inspection.Mounts.filter(({ RW }) => RW)) {
      if (path === assertionsInside) continue;
      const what = `copy ${path} of ${this.node}`;
      const archive = await ask(what, () => this.container().getArchive({ path }));
      await ask(what, () => unpackArchive(archive as Readable, join(directory, path, "..")));
    }
  }

  override close(): void {
    clearTimeout(this.#timer);
    super.close();
  }

  readonly readDisk: RealNode["readDisk"] = async (isWanted = () => true) => {
    const { data } = this.options;
    if (typeof data === "string") throw new ClusterError(data);
    const lists = data.map(async ({ target }) => {
      // The archive of a volume includes all that is mounted inside it.
      const inner = this.inspection.Mounts.map((one) => one.Destination).filter((one) => !isWithin(target, one));
      const isOwn = (path: string): boolean => !inner.some((one) => isWithin(join(target, path), one));
      const named = (path: string): string => relative(dataDirectoryOf(data), join(target, path));
      const disk = new NodeDisk(this.node, this.container(), target);
      const files = await disk.read((path) => isOwn(path) && isWanted(named(path)));
      return files.map((file) => ({ ...file, path: named(file.path) }));
    });
    return (await allOrFirstError(lists)).flat();
  };

  readonly writeDamage: RealNode["writeDamage"] = (damage) => {
    const path = join(dataDirectoryOf(this.options.data), damage.path);
    return new NodeDisk(this.node, this.container(), dirname(path)).writeDamage({ ...damage, path: basename(path) });
  };

  readonly wipe = rejectFileAccess;
}
