// Creates the networks of a run: the front network, which this machine can reach, and an internal network for each
// node, which only Toxiproxy shares. layout.ts computes their addresses.
import { randomInt } from "node:crypto";
import type Docker from "dockerode";
import { allOrFirstError } from "../common/index.js";
import { ClusterError, type NodeName } from "../cluster/index.js";
import { callEngine, EngineError } from "./engine.js";
import { labelsOf, nameOf, type RunIdentity } from "./labels.js";
import { layOut, type ClusterLayout, type NetworkLayout } from "./layout.js";
import { removeNetworks } from "./remove.js";
import { addressPool, formatSubnet, freeBlocks, hostSubnets, parseSubnet, type Subnet } from "./subnets.js";

/** The number of blocks of addresses (subnets.ts) that a run tries. */
const maxTries = 8;

/** Creates the networks in the first free block of addresses. Each is named after its node, or `front`. */
export async function createNetworks(
  docker: Docker,
  identity: RunIdentity,
  nodes: readonly NodeName[],
  signal: AbortSignal,
): Promise<ClusterLayout> {
  const create = ({ subnet, gateway }: NetworkLayout, node?: NodeName) => {
    const options = {
      Name: nameOf(identity, node ?? "front"),
      CheckDuplicate: true,
      Driver: "bridge",
      Internal: node !== undefined,
      IPAM: { Driver: "default", Config: [{ Subnet: subnet, Gateway: gateway }] },
      Labels: labelsOf(identity, "network", node),
    };
    const action = `create the network ${options.Name}`;
    return callEngine(action, (abortSignal) => docker.createNetwork({ ...options, abortSignal }), { signal });
  };

  return inFreeBlock(docker, async (block) => {
    const layout = layOut(block, nodes);
    try {
      await allOrFirstError([create(layout.front), ...layout.nodes.map((node) => create(node, node.name))]);
      return layout;
    } catch (error) {
      await removeNetworks(docker, identity.cluster);
      throw error;
    }
  });
}

/** Whether the engine has refused a network because its addresses are taken. The engine has no error code for this. */
export const isOverlap = (error: unknown): error is EngineError =>
  error instanceof EngineError && /overlap|Pool/i.test(error.reason);

/** Calls `create` with free blocks of addresses, until the engine accepts one. */
export async function inFreeBlock<T>(docker: Docker, create: (block: Subnet) => Promise<T>): Promise<T> {
  const blocks = freeBlocks(addressPool, await takenSubnets(docker), randomInt(2 ** 24), maxTries);
  // Why the latest block could not be used, for the error at the end.
  let refusal = "all are taken";
  for (const block of blocks) {
    try {
      return await create(block);
    } catch (error) {
      // Another run, or a route that Minos cannot see, may have taken the block.
      if (!isOverlap(error)) throw error;
      refusal = error.reason;
    }
  }

  const pool = formatSubnet(addressPool);
  throw new ClusterError(
    `no addresses are free in ${pool}: ${refusal}`,
    "run `minos clean` to remove the networks that killed runs have left",
  );
}

async function takenSubnets(docker: Docker): Promise<readonly Subnet[]> {
  const networks = await callEngine("list the networks", (abortSignal) => docker.listNetworks({ abortSignal }));
  const ofEngine = networks
    .flatMap((network) => network.IPAM?.Config ?? [])
    .map(({ Subnet }) => (Subnet === undefined ? null : parseSubnet(Subnet)))
    .filter((subnet) => subnet !== null);
  return [...ofEngine, ...hostSubnets()];
}
