// Size-limited disks: each node's data directory is a tmpfs volume, so filling it does not affect
// the machine's disk. A tmpfs volume keeps its files only while mounted. So a helper container
// mounts all of them, and a killed node finds its files again.
import type Docker from "dockerode";
import { made, type DiskSpace, type NodeName } from "../cluster/index.js";
import { startHelper, type RunInEngine } from "./helper-container.js";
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

export interface LimitedDisksOptions extends RunInEngine {
  readonly nodes: readonly NodeName[];
  /** Image with Node.js. */
  readonly image: () => Promise<string>;
}

export class LimitedDisks {
  #holder: Docker.Container | null = null;

  constructor(private readonly options: LimitedDisksOptions) {}

  /** Creates the volumes. Call this before creating the nodes' containers. */
  async create(): Promise<void> {
    const { identity, nodes, image } = this.options;
    const mount = { type: "tmpfs", device: "tmpfs", o: `size=${diskMb}m` };
    await Promise.all(nodes.map((node) => createVolume(this.options, node, mount)));
    this.#holder = await startHelper(this.options, {
      role: "disks",
      image: await image(),
      network: "none",
      // The filler counts as this container's memory.
      memoryMb: holderMb + nodes.length * diskMb,
      mounts: nodes.map((node) => ({ Type: "volume", Source: volumeOf(identity, node), Target: `/disks/${node}` })),
    });
  }

  async fill(node: NodeName, full: boolean): Promise<void> {
    await this.#run(full ? "fill" : "empty", node);
  }

  /** Reads the space from the file system. */
  look(node: NodeName): Promise<DiskSpace> {
    return this.#run("look", node);
  }

  async #run(what: "fill" | "empty" | "look", node: NodeName): Promise<DiskSpace> {
    const holder = made(this.#holder, "disks of a limited size");
    const output = await runInside(
      this.options.docker,
      holder,
      [program, what, `/disks/${node}`],
      `${what} the disk of ${node}`,
    );
    return JSON.parse(output) as DiskSpace;
  }
}
