// A node of the backend `docker`, whose container Minos creates itself.
//
// A container's image and command are fixed, but a node may need others at its next start, as in an upgrade. So before
// each start, the node compares the container that it needs with the one that it has. If they differ, it creates a new
// container and carries its data directory over.
import { isDeepStrictEqual } from "node:util";
import type Docker from "dockerode";
import { ClusterError } from "../cluster/index.js";
import type { DamagedFile, DiskFile, Launch, LoopDisk, RealNode } from "../cluster/index.js";
import { behindBoot } from "./container-machines.js";
import { ContainerNode, type ContainerNodeOptions } from "./container-node.js";
import { callEngine } from "./engine.js";
import { behindInterceptor } from "./interceptor.js";
import { dataDirectory } from "./host-files.js";
import { retryIfImageGone } from "./images.js";
import type { RunIdentity } from "./labels.js";
import { NodeDisk } from "./node-disk.js";
import { NamespaceTools } from "./namespace-tools.js";

/** What a node's container is made from: the node's program and files, and the engine's options for the container. */
export interface Blueprint {
  readonly launch: Launch;
  readonly container: Docker.ContainerCreateOptions;
}

export interface NodeContainerOptions extends ContainerNodeOptions {
  readonly identity: RunIdentity;
  /** Called before each start. `isRetry` means that the image has disappeared, and must be built again. */
  readonly blueprint: (isRetry: boolean) => Promise<Blueprint>;
  /** The data directory: a disk that can lose power, a disk of limited size, or null for a folder of the container. */
  readonly volume: LoopDisk | "limited" | null;
}

/**
 * The program that tries connections from inside the node (namespace-tools.ts) ends after this idle time, because it is
 * rarely needed once a cut is confirmed.
 */
const toolsIdleMs = 20_000;

export class NodeContainer extends ContainerNode<NodeContainerOptions> implements RealNode {
  #tools: NamespaceTools | null = null;
  /** Set while a new container still lacks the data of the old one. A start would then act as a wipe of the disk. */
  #isDiskMissing = false;
  /** Set while the data directory holds only the configuration files, because the node has not run on it. */
  #isBlank = true;
  /** The blueprint from which the current container was made. */
  #blueprint: Blueprint | null = null;

  /** Creates the container, in place of an earlier one. Its data directory holds only the configuration files. */
  async create(): Promise<void> {
    const { files, program } = await this.#replaceContainer();
    await this.#disk().create(files, program.kind === "image");
    this.#isBlank = true;
  }

  async #replaceContainer(): Promise<Launch> {
    const { docker, blueprint, node, interceptor, machine } = this.options;
    if (this.hasContainer)
      await callEngine(`remove the container of ${node}`, () => this.container().remove({ force: true, v: true }));
    this.#tools = null;

    return retryIfImageGone(async (isRetry) => {
      this.#blueprint = await blueprint(isRetry);
      const { launch, container } = this.#blueprint;
      let options = container;
      if (interceptor !== undefined) options = await behindInterceptor(docker, options, interceptor);
      if (machine !== undefined) options = await behindBoot(this.options, node, options);

      const create = (abortSignal: AbortSignal) => docker.createContainer({ ...options, abortSignal });
      this.use(await callEngine(`create the container of ${node}`, create));
      return launch;
    });
  }

  /** Replaces the container and keeps the data. A volume survives by itself, and a plain folder is copied. */
  async #moveToNewContainer(): Promise<void> {
    const packed = this.options.volume === null ? await this.#disk().pack() : null;
    this.#isDiskMissing = true;
    await this.#replaceContainer();
    if (packed !== null) await this.#disk().unpack(packed);
    this.#isDiskMissing = false;
  }

  protected async beforeStart(): Promise<void> {
    if (this.#isDiskMissing)
      throw new ClusterError(
        `the disk of ${this.node} could not be copied into its new container, so Minos does not start the node`,
      );

    const next = await this.options.blueprint(false);
    if (this.#isBlank) {
      // There is no data to keep, so any change simply creates the container and its files again.
      if (!isDeepStrictEqual(next, this.#blueprint)) await this.create();
    } else {
      if (!isDeepStrictEqual(next.container, this.#blueprint?.container)) await this.#moveToNewContainer();
      // Write the configuration files again, because they may have changed since the last start.
      await this.#disk().renew(next.launch);
    }

    this.#isBlank = false;
    if (this.options.volume !== "limited") await this.options.volume?.beforeStart();
  }

  /** Tries a connection from inside the container. Returns null if the node is down or paused. */
  async dial(host: string, port: number): Promise<"accepted" | "refused" | null> {
    const isRunning = async () => (await this.observe()).state === "running";
    this.#tools ??= new NamespaceTools(this.options.docker, this.container(), toolsIdleMs);
    for (let attempt = 1; await isRunning(); attempt++) {
      try {
        return await this.#tools.dial(host, port);
      } catch (error) {
        // The program that dials may have ended unnoticed when the container restarted, so it gets a second attempt.
        if (attempt === 2 && (await isRunning())) throw error;
      }
    }
    return null;
  }

  /** Recreates the container with an empty disk. */
  async wipe(): Promise<void> {
    const { volume } = this.options;
    if (volume === "limited")
      throw new ClusterError(
        "a disk cannot be wiped in a run that also limits its size, so use disk-full in a run of its own",
      );
    await volume?.empty();
    await this.create();
  }

  readDisk(isWanted?: (path: string) => boolean): Promise<readonly DiskFile[]> {
    return this.#disk().read(isWanted);
  }

  writeDamage(damage: DamagedFile): Promise<void> {
    return this.#disk().writeDamage(damage);
  }

  /** Copies files of the data directory to the host. Skips missing ones. */
  async collect(paths: readonly string[], directory: string): Promise<void> {
    if (this.hasContainer) await this.#disk().collect(paths, directory);
  }

  attachLine(): Promise<string> {
    return this.attachLineFor(this.#blueprint?.launch.program.kind === "image" ? "sh" : "node", dataDirectory);
  }

  override close(): void {
    this.#tools?.close();
    super.close();
  }

  #disk(): NodeDisk {
    return new NodeDisk(this.node, this.container());
  }
}
