// Size-limited disks: each node's data directory is a tmpfs volume, so filling it does not affect
// the machine's disk. A tmpfs volume keeps its files only while mounted. So a helper container
// mounts all of them, and a killed node finds its files again.
import type { DiskSpace, NodeName } from "../cluster/index.js";
import { startHelper, type RunInEngine } from "./helper-container.js";
import type { Images } from "./images.js";
import { runInside } from "./run-inside.js";
import { createVolume, volumeOf } from "./volumes.js";

/** Enough for minutes of writes, and small enough that all full disks fit in memory. */
const diskMb = 32;
/** For the program that fills disks. */
const holderMb = 96;

/** A script that takes "fill", "empty" or "look", and a directory. */
const program = `
const fs = require("node:fs");
const [what, directory] = process.argv.slice(1);
const filler = directory + "/.minos-filler";
if (what === "fill") {
  const file = fs.openSync(filler, "a");
  for (let bytes = 1 << 20; bytes >= 1; ) {
    try {
      fs.writeSync(file, Buffer.alloc(bytes));
    } catch (error) {
      if (error.code !== "ENOSPC") throw error;
      bytes = Math.floor(bytes / 2);
    }
  }
  fs.closeSync(file);
}
if (what === "empty") fs.rmSync(filler, { force: true });
const { bavail, blocks, bsize } = fs.statfsSync(directory);
console.log(JSON.stringify({ freeBytes: bavail * bsize, totalBytes: blocks * bsize }));
`;

/** Fills a disk, frees that space again, or changes nothing. Then it reads the space from the file system. */
export type LimitedDisks = (what: "fill" | "empty" | "look", node: NodeName) => Promise<DiskSpace>;

/** Creates each node's volume. Call this before creating the nodes' containers. */
export async function createLimitedDisks(
  run: RunInEngine,
  nodes: readonly NodeName[],
  images: Images,
): Promise<LimitedDisks> {
  const mount = { type: "tmpfs", device: "tmpfs", o: `size=${diskMb}m` };
  await Promise.all(nodes.map((node) => createVolume(run, node, mount)));
  const holder = await startHelper(run, {
    role: "disks",
    image: await images.hostBase(),
    network: "none",
    // The filler counts as this container's memory.
    memoryMb: holderMb + nodes.length * diskMb,
    mounts: nodes.map((node) => ({ Type: "volume", Source: volumeOf(run.identity, node), Target: `/disks/${node}` })),
  });
  return async (what, node) => {
    const script = [program, what, `/disks/${node}`] as const;
    return JSON.parse(await runInside(run.docker, holder, script, `${what} the disk of ${node}`)) as DiskSpace;
  };
}
