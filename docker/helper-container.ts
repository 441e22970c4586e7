// Starts helper containers. A helper idles until Minos runs a program in it (run-inside.ts), for work that needs rights
// or a namespace that Minos' own process lacks, such as mounting a disk or changing a packet filter.
import type Docker from "dockerode";
import { callEngine, type EngineInfo } from "./engine.js";
import { containerUser } from "./host-files.js";
import { labelsOf, nameOf, type Role, type RunIdentity } from "./labels.js";
import { hostConfig, proxyLimits } from "./limits.js";

/** The context for creating a run's objects in the engine. */
export interface RunInEngine {
  readonly docker: Docker;
  readonly engine: EngineInfo;
  readonly identity: RunIdentity;
}

export interface HelperOptions {
  readonly role: Role;
  /** An image with Node.js. */
  readonly image: string;
  /** The network mode: `none`, `host`, or `container:ID` to share the network namespace of another container. */
  readonly network: string;
  readonly memoryMb: number;
  /** Whether the helper runs as root and may change the packet filter of its network namespace. */
  readonly changesNetwork?: boolean;
  /** Whether the helper runs as root and may attach and mount loop devices. */
  readonly mountsDisks?: boolean;
  /** Whether the helper runs as root and may listen at the ports below 1024. */
  readonly takesLowPorts?: boolean;
  readonly mounts?: Docker.MountConfig;
}

/**
 * The rights to mount loop devices. They are listed one by one, because `--privileged` asks for all capabilities, and
 * so fails on an engine that lacks even one of them.
 */
const diskRights: Docker.HostConfig = {
  CapAdd: ["SYS_ADMIN", "MKNOD", "DAC_OVERRIDE", "FOWNER", "CHOWN"],
  Devices: [{ PathOnHost: "/dev/loop-control", PathInContainer: "/dev/loop-control", CgroupPermissions: "rw" }],
  // Loop devices have the major number 7.
  DeviceCgroupRules: ["b 7:* rwm"],
  // The default profiles of AppArmor and SELinux forbid mounts, so both are turned off.
  SecurityOpt: ["no-new-privileges", "apparmor=unconfined", "label=disable"],
};

export async function startHelper(run: RunInEngine, options: HelperOptions): Promise<Docker.Container> {
  const { docker, engine, identity } = run;
  const { role, image, network, memoryMb, changesNetwork = false, mountsDisks = false, mounts = [] } = options;
  const { takesLowPorts = false } = options;
  const container = await callEngine(`create the container for ${role}`, (abortSignal) =>
    docker.createContainer({
      name: nameOf(identity, role),
      Image: image,
      Cmd: ["node", "-e", "setInterval(() => {}, 1e9)"],
      User: changesNetwork || mountsDisks || takesLowPorts ? "0:0" : `${containerUser}:${containerUser}`,
      Labels: labelsOf(identity, role),
      HostConfig: {
        ...hostConfig({ ...proxyLimits, memoryMb, cpus: 1 }, engine),
        ...(changesNetwork ? { CapAdd: ["NET_ADMIN"] } : {}),
        ...(takesLowPorts ? { CapAdd: ["NET_BIND_SERVICE"] } : {}),
        ...(mountsDisks ? diskRights : {}),
        NetworkMode: network,
        Mounts: mounts,
      },
      abortSignal,
    }),
  );
  await callEngine(`start the container for ${role}`, (abortSignal) => container.start({ abortSignal }));
  return container;
}
