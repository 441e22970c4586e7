// Chooses and damages files of stopped nodes, and remembers the last damage of each.
import { ClusterError, partOf, type Cluster, type DamagedFile, type NodeName } from "../../../cluster/index.js";
import type { Random } from "../../../history/index.js";
import type { DamageWay } from "../damage-file.js";
import { sourceOfPattern } from "../points/coverage.js";
import { damagePiece } from "./pieces.js";

export interface Damage {
  /** The pattern that named the file. */
  readonly pattern: string;
  readonly path: string;
  readonly change: string;
}

/** `*` matches any text. `#` matches a number or a random word, as in the name of a crash point. */
export const namesFile = (pattern: string, path: string): boolean =>
  new RegExp(`^${sourceOfPattern(pattern).replaceAll("#", String.raw`[\w#]+`)}$`).test(path);

export class Damager {
  readonly #tries = new Map<string, number>();
  readonly #last = new Map<NodeName, DamagedFile>();

  constructor(private readonly cluster: Pick<Cluster, "disks">) {}

  /**
   * Damages one file. Patterns take turns, so that many files of one sort do not hide a single one.
   * Rejects with ClusterError if none names a file with data.
   */
  async damage(
    node: NodeName,
    patterns: readonly string[],
    { how, bytes }: { readonly how: DamageWay; readonly bytes: number },
    random: Random,
  ): Promise<Damage> {
    const disks = partOf(this.cluster, "disks");
    const read = await disks.read(node, (path) => patterns.some((pattern) => namesFile(pattern, path)));
    const files = random.shuffle(read.toSorted((one, other) => (one.path < other.path ? -1 : 1)));
    const triesOf = (pattern: string): number => this.#tries.get(pattern) ?? 0;
    for (const pattern of random.shuffle(patterns).toSorted((one, other) => triesOf(one) - triesOf(other)))
      for (const { path, bytes: before } of files) {
        const piece = namesFile(pattern, path) ? damagePiece(before, how, bytes, random) : null;
        if (piece === null) continue;
        const file = { path, before, after: piece.after };
        await disks.overwrite(node, file);
        this.#tries.set(pattern, triesOf(pattern) + 1);
        this.#last.set(node, file);
        return { pattern, path, change: piece.description };
      }
    throw new ClusterError(
      `no file of ${node} with data matches ${patterns.join(", ") || "a crash point so far"}; name another, or damage it later`,
    );
  }

  /** Takes the last damage back, unless the node has changed that file since. So the node forgets no write. */
  async undo(node: NodeName): Promise<void> {
    const [disks, last] = [partOf(this.cluster, "disks"), this.#last.get(node)];
    if (last === undefined) return;
    this.#last.delete(node);
    const [file] = await disks.read(node, (path) => path === last.path);
    if (file?.bytes.equals(last.after) === true)
      await disks.overwrite(node, { path: last.path, before: last.after, after: last.before });
  }
}
