// A Docker engine that cases may stop. It needs namespaces of its own for the network and for
// mounts: otherwise it would change the bridges and packet rules of the machine's engine.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import Docker from "dockerode";
import { send, start, until, type Started } from "./processes.js";

export class Engine {
  /** The value for DOCKER_HOST. */
  readonly address: string;
  readonly #folder: string;
  readonly #docker: Docker;
  #daemon: Started | null = null;

  constructor(folder: string) {
    mkdirSync(folder);
    writeFileSync(join(folder, "daemon.json"), "{}");
    this.#folder = folder;
    this.address = `unix://${folder}/socket`;
    this.#docker = new Docker({ socketPath: `${folder}/socket`, timeout: 60_000 });
  }

  /** Resolves when the engine answers. Does nothing if it runs. */
  async start(): Promise<void> {
    if (this.#daemon?.end() === null) return;
    const args = ["--config-file=daemon.json", `--data-root=${this.#folder}/data`, `--host=${this.address}`];
    const daemon = start("dockerd", [...args, "--cgroup-parent=/"], this.#folder);
    this.#daemon = daemon;
    await until(async () => daemon.end() !== null || (await this.#answers()));
    if (!(await this.#answers())) throw new Error(`dockerd does not start: ${daemon.output().slice(-400)}`);
  }

  /** Stops it as a service manager does. It gets the signal at once. */
  async stop(): Promise<void> {
    const daemon = this.#daemon;
    if (daemon === null || daemon.end() !== null) return;
    send(daemon.pid, "SIGTERM");
    if (!(await until(() => daemon.end() !== null))) throw new Error("dockerd does not stop");
  }

  /** Gives each image a container, so that `minos clean` keeps it. Building it again is costly. */
  async keepImages(): Promise<void> {
    for (const [index, { Id }] of (await this.#docker.listImages()).entries())
      await this.#docker.createContainer({ name: `keep-${index}`, Image: Id, Cmd: ["never-started"] });
  }

  /** Removes all containers, networks and volumes of a case, and returns their names. */
  async sweep(): Promise<readonly string[]> {
    const docker = this.#docker;
    const all = await docker.listContainers({ all: true });
    const containers = all.filter(({ Names }) => !Names.join().startsWith("/keep-"));
    const networks = await docker.listNetworks({ filters: { type: ["custom"] } });
    const volumes = (await docker.listVolumes()).Volumes ?? [];
    for (const { Id } of containers) await docker.getContainer(Id).remove({ force: true });
    for (const { Id } of networks) await docker.getNetwork(Id).remove();
    for (const { Name } of volumes) await docker.getVolume(Name).remove();
    return [
      ...containers.map(({ Names }) => `container ${Names.join()}`),
      ...networks.map(({ Name }) => `network ${Name}`),
      ...volumes.map(({ Name }) => `volume ${Name}`),
    ];
  }

  #answers(): Promise<boolean> {
    return this.#docker.ping().then(Boolean, () => false);
  }
}
