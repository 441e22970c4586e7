// A run's networks: one to the host, and an internal one per node that only Toxiproxy shares.
import { randomInt } from "node:crypto";
import type Docker from "dockerode";
import { allOrFirstError, ClusterError, type NodeName } from "../cluster/index.js";
import { ask, EngineError } from "./engine.js";
import { label, labelsOf, nameOf, type RunIdentity } from "./labels.js";
import { layOut, type ClusterLayout, type NetworkLayout } from "./layout.js";
import { removeCluster } from "./remove.js";
import { defaultPool, freeBlocks, hostSubnets, parseSubnet, type Subnet } from "./subnets.js";

const maxTries = 8;

export interface Networks {
  readonly layout: ClusterLayout;
  /** Name of the network that leads to the host, and of each node's. */
  readonly front: string;
  readonly ofNode: ReadonlyMap<NodeName, string>;
}

/** Creates the networks in the first free block of addresses. */
export async function createNetworks(
  docker: Docker,
  identity: RunIdentity,
  nodes: readonly NodeName[],
  { pool = defaultPool, signal }: { readonly pool?: string | undefined; readonly signal: AbortSignal },
): Promise<Networks> {
  const whole = parseSubnet(pool);
  if (whole === null) throw new ClusterError(`invalid network "${pool}": use an IPv4 network such as ${defaultPool}`);
  const blocks = freeBlocks(whole, await takenSubnets(docker), randomInt(2 ** 24), maxTries);
  let refusal = "all are taken";
  for (const block of blocks) {
    const layout = layOut(block, nodes);
    try {
      return await createIn(docker, identity, layout, signal);
    } catch (error) {
      await removeCluster(docker, identity.cluster);
      // Another run or an unseen route has taken the block. The engine has no code for this.
      if (!(error instanceof EngineError) || !/overlap|Pool/i.test(error.reason)) throw error;
      refusal = error.reason;
    }
  }
  throw new ClusterError(`no addresses are free in ${pool}: ${refusal}`, "remove what dead runs left by `minos clean`");
}

async function takenSubnets(docker: Docker): Promise<readonly Subnet[]> {
  const networks = await ask("list the networks", (abortSignal) => docker.listNetworks({ abortSignal }));
  const ofEngine = networks
    .flatMap((network) => network.IPAM?.Config ?? [])
    .map(({ Subnet }) => (Subnet === undefined ? null : parseSubnet(Subnet)))
    .filter((subnet) => subnet !== null);
  return [...ofEngine, ...hostSubnets()];
}

async function createIn(
  docker: Docker,
  identity: RunIdentity,
  layout: ClusterLayout,
  signal: AbortSignal,
): Promise<Networks> {
  const create = async (
    what: string,
    { subnet, gateway }: NetworkLayout,
    more: Partial<Docker.NetworkCreateOptions>,
  ) => {
    const Name = nameOf(identity, what);
    const IPAM = { Driver: "default", Config: [{ Subnet: subnet, Gateway: gateway }] };
    const options = {
      Name,
      CheckDuplicate: true,
      Driver: "bridge",
      IPAM,
      Labels: labelsOf(identity, "network"),
      ...more,
    };
    await ask(`create the network ${Name}`, (abortSignal) => docker.createNetwork({ ...options, abortSignal }), {
      signal,
    });
    return Name;
  };
  const [front, ...names] = await allOrFirstError([
    create("front", layout.front, {}),
    ...layout.nodes.map((node) => {
      const Labels = { ...labelsOf(identity, "network"), [label.node]: node.name };
      return create(node.name, node, { Internal: true, Labels });
    }),
  ]);
  return { layout, front, ofNode: new Map(layout.nodes.map((node, index) => [node.name, names[index] ?? ""])) };
}
