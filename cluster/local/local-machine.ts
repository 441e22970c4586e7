// The `Machine` of a local node in a run with power cuts. `minos-boot` and its files are in `<node>/minos-boot`
// during the run. The node's shared memory belongs to the holder of its disk (cluster/scripts/shared-memory.pl).
import { execFile } from "node:child_process";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { bootProgram, Machine, placeProgram, type NodeName } from "../index.js";
import type { PrivateDisk } from "./private-disk.js";

const newBootWithinMs = 10_000;

export class LocalMachine extends Machine {
  /**
   * Put these arguments before the node's command, and after those that enter the namespaces of its disk. The mount of
   * the boot id then stays inside those namespaces.
   */
  readonly enter: readonly string[];
  readonly #folder: string;

  /** `nodeDirectory` is `<run>/nodes/<n>`. */
  constructor(node: NodeName, nodeDirectory: string, disk: PrivateDisk) {
    const folder = join(nodeDirectory, "minos-boot");
    const program = join(folder, "minos-boot");
    const report = join(folder, "report");
    mkdirSync(folder, { mode: 0o700 });
    placeProgram(bootProgram(), program);
    writeFileSync(report, "");

    super(node, {
      async newBoot(bootId) {
        await disk.resetMemory();
        const { stdout } = await promisify(execFile)(program, ["new", folder, bootId], { timeout: newBootWithinMs });
        return stdout;
      },
      readReport: () => readFile(report, "utf8"),
      oldMemory: () => disk.oldMemory(),
    });

    // A local node has borrowed no rights, so the last argument lists none.
    this.enter = [program, "enter", folder, report, "-"];
    this.#folder = folder;
  }

  close(): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
