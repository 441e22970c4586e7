// The `Machine` of each container in a run with power cuts (cluster/real/boot/machine.ts).
//
// The nodes share two small volumes with the helper container that holds their disks. The first one has `minos-boot`
// and a folder for each node that describes its boot. That program runs with borrowed rights (boot-rights.ts), so the
// nodes mount this volume read-only. The second one has the file to which the program reports for each node.
import { readFileSync } from "node:fs";
import type Docker from "dockerode";
import { bootProgram, Machine, type NodeName, type OldMemory } from "../cluster/index.js";
import { packArchive } from "./archive.js";
import { lendBootRights } from "./boot-rights.js";
import { callEngine } from "./engine.js";
import type { RunInEngine } from "./helper-container.js";
import { effectiveCommand } from "./interceptor.js";
import type { RunIdentity } from "./labels.js";
import { NodeDisk } from "./node-disk.js";
import { runCommandInside } from "./run-inside.js";
import { createVolume, volumeOf } from "./volumes.js";

/** Where containers mount the two volumes. */
const programFolder = "/dev/minos-boot";
export const bootReportsInside = "/dev/minos-boot-reports";
const program = `${programFolder}/minos-boot`;

/** The two volumes, by the names that `volumeOf` takes. */
export const bootVolumes = [
  { key: "minos-boot", target: programFolder, isReadOnly: true },
  { key: "minos-boot-reports", target: bootReportsInside, isReadOnly: false },
] as const;

const folderOf = (node: NodeName): string => `${programFolder}/nodes/${node}`;

/** The arguments to put before a node's command. `undo` comes from its `Loan`. */
export function enterBoot(node: NodeName, undo: string): readonly string[] {
  return [program, "enter", folderOf(node), `${bootReportsInside}/${node}`, undo];
}

/** The arguments to put before a further command in a node's container, such as a health check, which reports nothing. */
export function joinBoot(node: NodeName, undo: string): readonly string[] {
  return [program, "enter", folderOf(node), "-", undo];
}

/** Creates the volumes, and returns the mounts of the helper container. */
export async function createBootVolumes(run: RunInEngine): Promise<Docker.MountConfig> {
  // The engine's own disk may be mounted with nosuid, and a tmpfs is not.
  const tmpfs = { type: "tmpfs", device: "tmpfs", o: "mode=755,size=4m" };
  await Promise.all(bootVolumes.map(({ key }) => createVolume(run, key, tmpfs)));
  return mountsOf(run.identity).map((mount) => ({ ...mount, ReadOnly: false }));
}

function mountsOf(identity: RunIdentity): Docker.MountConfig {
  return bootVolumes.map(({ key, target, isReadOnly }) => ({
    Type: "volume",
    Source: volumeOf(identity, key),
    Target: target,
    ReadOnly: isReadOnly,
  }));
}

/**
 * Fills the volumes through the running helper container, and returns the machine of each node.
 * `oldMemoryOf` returns the shared memory of a node that the engine does not renew at a start.
 */
export async function createMachines(
  docker: Docker,
  helper: Docker.Container,
  nodes: readonly NodeName[],
  oldMemoryOf: (node: NodeName) => readonly OldMemory[],
): Promise<ReadonlyMap<NodeName, Machine>> {
  const programFiles = await packArchive([
    // The mode has the set-user-ID bit, because a container's user need not be root.
    { path: "minos-boot", content: readFileSync(bootProgram()), mode: 0o4755 },
    { path: "nodes", content: null, mode: 0o755 },
    ...nodes.map((node) => ({ path: `nodes/${node}`, content: null, mode: 0o755 })),
  ]);
  const reports = await packArchive(nodes.map((node) => ({ path: node, content: Buffer.alloc(0), mode: 0o666 })));

  const put = (archive: Buffer, path: string) =>
    callEngine("install minos-boot", (abortSignal) => helper.putArchive(archive, { path, abortSignal }));
  await put(programFiles, programFolder);
  await put(reports, bootReportsInside);

  const machineOf = (node: NodeName): Machine =>
    new Machine(node, {
      newBoot: (bootId) =>
        runCommandInside(docker, helper, [program, "new", folderOf(node), bootId], `boot the machine of ${node}`),
      async readReport() {
        const [report] = await new NodeDisk(node, helper, bootReportsInside).read((path) => path === node);
        if (report === undefined) throw new Error("the report on the node's boot is missing from the helper container");
        return Buffer.from(report.bytes).toString();
      },
      oldMemory: async () => oldMemoryOf(node),
    });
  return new Map(nodes.map((node) => [node, machineOf(node)]));
}

/** Returns the options of a container of the backend `docker` in which `minos-boot` starts the original command. */
export async function behindBoot(
  { docker, identity }: Pick<RunInEngine, "docker" | "identity">,
  node: NodeName,
  options: Docker.ContainerCreateOptions,
): Promise<Docker.ContainerCreateOptions> {
  const { HostConfig = {} } = options;
  const { undo, ...rights } = lendBootRights({
    CapAdd: (HostConfig.CapAdd as string[] | undefined) ?? [],
    CapDrop: (HostConfig.CapDrop as string[] | undefined) ?? [],
    SecurityOpt: (HostConfig.SecurityOpt as string[] | undefined) ?? [],
    Privileged: false,
    sharesProcesses: false,
  });

  return {
    ...options,
    Entrypoint: [...enterBoot(node, undo)],
    Cmd: [...(await effectiveCommand(docker, options))],
    // The engine would run the health check of an image with the borrowed rights, and Minos does not use its result.
    Healthcheck: { Test: ["NONE"] },
    HostConfig: { ...HostConfig, ...rights, Mounts: [...(HostConfig.Mounts ?? []), ...mountsOf(identity)] },
  };
}
