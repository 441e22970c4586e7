// Reserves ports on 127.0.0.1 for one cluster. A port must stay reserved while its node is killed or its proxy is
// disabled, so asking the kernel for port 0 does not work. The kernel would take that port from its ephemeral range,
// and may give it to any outgoing connection as soon as it is free.
//
// So the ports come from outside the ephemeral range, in blocks. A claim on disk (registry.ts) keeps this user's other
// runs out of a block, and an attempt to bind each port detects other programs.
import { randomInt } from "node:crypto";
import { createServer } from "node:net";
import { ClusterError, operatingSystem, type PortRange } from "../index.js";
import { claimPortBlock, releasePortBlock } from "./registry.js";

const blockSize = 64;
/** A range outside the ephemeral one is used only if it has at least this many blocks. */
const minBlocks = 32;
/** No lower port is used, because many servers have their default port there. */
const lowestPort = 12_288;
const highestPort = 65_535;

/** Returns the larger of the ranges below and above the ephemeral one, or all ports if neither is large enough. */
export function rangeOutside(ephemeral: PortRange): PortRange {
  const below = { from: lowestPort, to: Math.min(ephemeral.from - 1, highestPort) };
  const above = { from: Math.max(ephemeral.to + 1, lowestPort), to: highestPort };
  const size = (range: PortRange) => range.to - range.from + 1;
  const best = size(below) >= size(above) ? below : above;
  return size(best) >= minBlocks * blockSize ? best : { from: lowestPort, to: highestPort };
}

/** Reserves `count` free ports of 127.0.0.1. Returns them, with a function that releases them. Throws ClusterError. */
export async function leasePorts(count: number) {
  const range = rangeOutside(operatingSystem.ephemeralPorts());
  const blockCount = Math.floor((range.to - range.from + 1) / blockSize);
  const blocks = Array.from({ length: blockCount }, (_, index) => range.from + index * blockSize);
  const claimedBlocks: number[] = [];
  const ports: number[] = [];
  const release = (): void => {
    // The list is emptied, so that a second call cannot release a block that another run has claimed meanwhile.
    const toRelease = claimedBlocks.splice(0);
    for (const firstPort of toRelease) releasePortBlock(firstPort);
  };

  while (ports.length < count && blocks.length > 0) {
    // The blocks are tried in random order, so that concurrent runs seldom want the same. This need not follow the
    // run's seed, because no result depends on a port's number.
    const [firstPort] = blocks.splice(randomInt(blocks.length), 1);
    if (firstPort === undefined || !claimPortBlock(firstPort)) continue;
    claimedBlocks.push(firstPort);
    const block = Array.from({ length: blockSize }, (_, index) => firstPort + index);
    const free = await Promise.all(block.map(isFree));
    ports.push(...block.filter((_, index) => free[index] === true));
  }

  if (ports.length < count) {
    release();
    throw new ClusterError(
      `only ${ports.length} of the ${count} ports that this run needs are free between ${range.from} and ${range.to} on 127.0.0.1`,
      "wait for other runs of Minos to end, or run `minos clean` if some were killed",
    );
  }
  return { ports: ports.slice(0, count), release };
}

/** Whether a port can be bound. The test binds it on loopback only, so that it is never open to the network. */
export function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen({ host: "127.0.0.1", port, exclusive: true }, () => server.close(() => resolve(true)));
  });
}
