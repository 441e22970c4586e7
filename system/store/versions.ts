// Two later versions of the store, for `--upgrade-to`. Each is a patched copy, and is correct among its like.
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { unknownName } from "../../common/index.js";
import { getText, type Upgradable } from "../../cluster/index.js";
import type { SystemBuild } from "./build.js";
import { storeSystem } from "./description.js";
import type { Patch } from "./patch.js";

/** Its snapshot files have a new format, and it still reads the old one. */
const next: readonly Patch[] = [
  {
    file: "runtime/snapshot-file.ts",
    find: "packer.pack(pieces[at - 1])",
    replace: "packer.pack({ piece: pieces[at - 1] })",
  },
  {
    file: "runtime/snapshot-file.ts",
    find: "packer.unpack(payload) as SnapshotPiece)",
    replace: "packer.unpack(payload)).map((read) => read.piece ?? read)",
  },
];

/** The deliberate bug: its log has the two values of a CAS in the other order, and nothing marks the change. */
const incompatible: readonly Patch[] = [
  {
    file: "runtime/command-codec.ts",
    find: "function writeCommand(",
    replace: `const turned = (one) => (one.function === "cas" ? { ...one, expected: one.new, new: one.expected } : one);
function writeCommand(`,
  },
  {
    file: "runtime/command-codec.ts",
    find: "(writer, command.operation)",
    replace: "(writer, turned(command.operation))",
  },
  {
    file: "runtime/command-codec.ts",
    find: "= readOperationOf(reader, kind)",
    replace: "= turned(readOperationOf(reader, kind))",
  },
];

export const laterVersions: ReadonlyMap<string, readonly Patch[]> = new Map(Object.entries({ next, incompatible }));

const hashOfProgram = async ({ directory, node }: SystemBuild): Promise<string> =>
  createHash("sha256")
    .update(await readFile(join(directory, node)))
    .digest("hex");

/** A node tells the hash of its program, so no argument can make it pass for another version. */
export function upgradesOf(
  first: SystemBuild,
  settings: string,
  buildOf: (patches: readonly Patch[]) => Promise<SystemBuild>,
): Upgradable {
  const names = new Map<string, string>();
  return {
    async upgradeTo(version) {
      const patches = laterVersions.get(version);
      if (patches === undefined) throw unknownName("version of the store", version, laterVersions.keys());
      const build = await buildOf(patches);
      names.set(await hashOfProgram(build), version).set(await hashOfProgram(first), first.version);
      return { ...(await storeSystem(build, settings)), version };
    },
    async runningVersion(admin, signal) {
      const hash = await getText(admin, "/program", signal);
      return names.get(hash) ?? hash;
    },
  };
}
