// Computes the options with which the engine creates a node's container. This file does no I/O.
import type Docker from "dockerode";
import { assertionsInside, assertionsVariable, type Launch, type NodeName } from "../cluster/index.js";
import { commandOf, containerCommand } from "./companions.js";
import type { EngineInfo } from "./engine.js";
import { containerUser, dataDirectory } from "./host-files.js";
import { labelsOf, nameOf, type RunIdentity } from "./labels.js";
import { nodeLayout, type ClusterLayout } from "./layout.js";
import { hostConfig, type ContainerLimits } from "./limits.js";

/** All that decides how the container of one node is created. */
export interface NodePlan {
  readonly node: NodeName;
  readonly launch: Launch;
  readonly stopSignal: string;
  readonly identity: RunIdentity;
  readonly layout: ClusterLayout;
  readonly limits: ContainerLimits;
  readonly engine: EngineInfo;
  /** The name of the volume that is mounted as the data directory, or null if the directory is a plain folder. */
  readonly disk: string | null;
  /** The file on this machine to which the node writes the results of its own assertions. */
  readonly assertionsFile: string;
}

/** What the engine is asked to create for a node. */
export function containerOptions(plan: NodePlan, image: string): Docker.ContainerCreateOptions {
  const { node, launch, stopSignal, identity, layout, limits, engine, disk, assertionsFile } = plan;
  const { program } = launch;
  const environment = { [assertionsVariable]: assertionsInside, ...launch.environment };
  const { nodeAddress, proxyAddress } = nodeLayout(layout, node);
  const names = layout.nodes.map(({ name }) => name);
  const network = nameOf(identity, node);
  const command = commandOf(program);

  return {
    name: nameOf(identity, node),
    Hostname: node,
    Image: image,
    // A program with a command skips the image's entry point. Entry points often change file owners or switch users,
    // which would fail, because the container has no capabilities.
    ...(command.length === 0 ? {} : { Entrypoint: [] }),
    // An image that Minos has built runs as Minos' user, in the data directory. A named image keeps its own defaults.
    ...(program.kind === "image" ? {} : { User: `${containerUser}:${containerUser}`, WorkingDir: dataDirectory }),
    Cmd: [...containerCommand(launch)],
    Env: Object.entries(environment).map(([name, value]) => `${name}=${value}`),
    Labels: labelsOf(identity, "node", node),
    StopSignal: stopSignal,
    HostConfig: {
      ...hostConfig(limits, engine),
      NetworkMode: network,
      Binds: [`${assertionsFile}:${assertionsInside}`],
      ...(disk === null ? {} : { Mounts: [{ Type: "volume" as const, Source: disk, Target: dataDirectory }] }),
      // Each peer's name must lead to Toxiproxy. The engine's DNS server resolves the names in that way too, but a
      // lookup blocks for seconds if Toxiproxy is gone. So the names are also written into /etc/hosts.
      ExtraHosts: names.filter((other) => other !== node).map((other) => `${other}:${proxyAddress}`),
    },
    NetworkingConfig: { EndpointsConfig: { [network]: { IPAMConfig: { IPv4Address: nodeAddress } } } },
  };
}
