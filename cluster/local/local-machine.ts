// The `Machine` of a local node in a run with power cuts. `minos-boot` and its files are in `<node>/minos-boot`
// during the run. The node's shared memory belongs to the holder of its disk (cluster/scripts/shared-memory.pl).
import { execFile } from "node:child_process";
import { existsSync, mkdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { orElse } from "../../common/index.js";
import { bootProgram, Machine, placeProgram, type NodeName, type OldMemory } from "../index.js";
import type { PrivateDisk } from "./private-disk.js";

const newBootWithinMs = 10_000;

/**
 * Whether the node has only left this file in the file system of /tmp, and has not opened it since. Many machines keep /tmp on a
 * disk, so no correct program takes the mere existence of such a file as a sign that the machine has not booted again.
 */
export function isLeftoverInTmp({ path, access }: Pick<OldMemory, "path" | "access">): boolean {
  if (access !== "unobservable" || path?.startsWith("/tmp/") !== true) return false;

  // Somebody may have mounted a tmpfs below /tmp for the very purpose that a boot empties it.
  const folders = path.split("/").map((_, index, names) => names.slice(0, index).join("/"));
  const nearest = folders.findLast((folder) => existsSync(folder)) ?? "/tmp";
  return orElse(false, () => statSync(nearest).dev === statSync("/tmp").dev);
}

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
      oldMemory: async () => (await disk.oldMemory()).filter((old) => !isLeftoverInTmp(old)),
    });

    // A local node has borrowed no rights, so the last argument lists none.
    this.enter = [program, "enter", folder, report, "-"];
    this.#folder = folder;
  }

  close(): void {
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
