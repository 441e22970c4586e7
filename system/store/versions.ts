// Two made-up later versions of the store, with which `--upgrade-to` can be tried. Each is a patched copy of the
// sources (`patch.ts`), and is correct in a cluster that has only ever run that version. An upgrade to `next` is safe.
// An upgrade to `incompatible` is not, and Minos should find that.
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { unknownName } from "../../common/index.js";
import { getText, type Upgradable } from "../../cluster/index.js";
import type { SystemBuild } from "./build.js";
import { storeSystem } from "./description.js";
import type { Patch } from "../../plan/index.js";

/** A safe upgrade: this version writes snapshot files in a new format, and still reads the old one. */
const next: readonly Patch[] = [
  {
    file: "runtime/snapshot-file.ts",
    find: "packer.pack(pieces[at - 1])",
    replace: "packer.pack({ piece: pieces[at - 1] })",
  },
  {
    file: "runtime/snapshot-file.ts",
    find: "packer.unpack(payload) as SnapshotPiece)",
    // A piece in the new format is wrapped in `{ piece }`, and one in the old format is not.
    replace: "packer.unpack(payload)).map((read) => read.piece ?? read)",
  },
];

/**
 * An unsafe upgrade: this version encodes the two values of a cas in the opposite order, and nothing marks the change.
 * So it misreads the commands that the old version has logged or sends.
 */
const incompatible: readonly Patch[] = [
  {
    file: "runtime/command-codec.ts",
    find: "function writeCommand(",
    replace: `const swapCasValues = (operation) =>
  operation.function === "cas" ? { ...operation, expected: operation.new, new: operation.expected } : operation;
function writeCommand(`,
  },
  {
    file: "runtime/command-codec.ts",
    find: "(writer, command.operation)",
    replace: "(writer, swapCasValues(command.operation))",
  },
  {
    file: "runtime/command-codec.ts",
    find: "= readOperationOf(reader, kind)",
    replace: "= swapCasValues(readOperationOf(reader, kind))",
  },
];

/** The patches that make each later version, by the name that `--upgrade-to` takes. */
export const laterVersions: ReadonlyMap<string, readonly Patch[]> = new Map(Object.entries({ next, incompatible }));

/** The SHA-256 of a build's node program, which is also what a running node answers at /program. */
const hashOfProgram = async ({ directory, node }: SystemBuild): Promise<string> =>
  createHash("sha256")
    .update(await readFile(join(directory, node)))
    .digest("hex");

/**
 * Lets a run upgrade the store from `initialBuild` to a later version. To confirm an upgrade, Minos asks a node for the
 * hash of the program that it runs, so no argument or setting can make a node pass for another version.
 * `settings` is passed to the nodes of the later version, and `buildOf` builds the store with a list of patches.
 */
export function upgradesOf(
  initialBuild: SystemBuild,
  settings: string,
  buildOf: (patches: readonly Patch[]) => Promise<SystemBuild>,
): Upgradable {
  const versionByHash = new Map<string, string>();
  return {
    async upgradeTo(version) {
      const patches = laterVersions.get(version);
      if (patches === undefined) throw unknownName("version of the store", version, laterVersions.keys());

      const build = await buildOf(patches);
      versionByHash.set(await hashOfProgram(build), version);
      versionByHash.set(await hashOfProgram(initialBuild), initialBuild.version);
      return { ...(await storeSystem(build, settings)), version };
    },
    async runningVersion(admin, signal) {
      const hash = await getText(admin, "/program", signal);
      return versionByHash.get(hash) ?? hash;
    },
  };
}
