// The state machine: a map from keys to values, which only decided operations change, in the order of the log. It is
// deterministic, so the same log gives the same map, the same answers and the same hash on every replica.
//
// Each key is kept with its content in a *cell*. The hash of the whole map, its *digest*, is the sum of one hash for
// each cell, the cell's *share*. A write only marks its cell as stale. When the digest is asked for, the old share of
// each stale cell is subtracted, and the new one added.
import { Hasher, addDigest, removeDigest, zeroDigest, type Digest } from "./hash.js";
import type { AnsweredStep, KvOperation, KvResult, TransactionStep, StoredCell, Value } from "./interface.js";

/** One key with its content. */
interface Cell {
  readonly key: string;
  value: Value;
  /**
   * The values that transactions have appended to the key since it was last overwritten, or null if there are none.
   * Answers and snapshots refer to this array, so an append replaces it by a copy.
   */
  list: readonly Value[] | null;
  /** The cell's contribution to the digest, as it was last computed. */
  share: Digest;
  /** Whether the cell has changed since `share` was computed. */
  stale: boolean;
}

/** The digest is brought up to date when this many cells are stale, so that no single update takes long. */
const STALE_MAX = 4096;

export class KeyValueStateMachine {
  readonly #cells = new Map<string, Cell>();
  #digest: Digest = zeroDigest;
  /** Cells that changed since their share of the digest was computed. */
  #stale: Cell[] = [];

  get size(): number {
    return this.#cells.size;
  }

  /** The digest of all keys and values. Only changed cells are hashed again. */
  get digest(): Digest {
    for (const cell of this.#stale) {
      const hasher = new Hasher().text(cell.key).value(cell.value);
      for (const element of cell.list ?? []) hasher.value(element);
      const share = hasher.digest();
      this.#digest = addDigest(removeDigest(this.#digest, cell.share), share);
      cell.share = share;
      cell.stale = false;
    }
    this.#stale = [];
    return this.#digest;
  }

  /** Lists all cells for a snapshot. Values and lists are not copied, because they never change in place. */
  save(): readonly StoredCell[] {
    return Array.from(this.#cells.values(), ({ key, value, list }) => [key, value, list]);
  }

  /** Adds one cell of a snapshot to the map. */
  load([key, value, list]: StoredCell): void {
    this.#set(undefined, key, value, list);
  }

  /** Returns the map's own string for this key, so that many commands on one key can share one string in memory. */
  canonicalKey(key: string): string {
    return this.#cells.get(key)?.key ?? key;
  }

  /** Applies an operation, and returns its answer. `index` is the operation's index in the log. */
  apply(operation: KvOperation, index: number): KvResult {
    const cell = this.#cells.get(operation.key);
    switch (operation.function) {
      case "get":
        return { function: "get", found: cell !== undefined, value: cell?.value ?? null, index };
      case "put": {
        const previous = cell?.value ?? null;
        this.#set(cell, operation.key, operation.value);
        return { function: "put", previous, index };
      }
      case "cas": {
        if (cell === undefined) return { function: "cas", status: "not-found", observed: null, index };
        const observed = cell.value;
        if (observed !== operation.expected) return { function: "cas", status: "mismatch", observed, index };
        this.#set(cell, operation.key, operation.new);
        return { function: "cas", status: "ok", observed, index };
      }
      case "transaction":
        return { function: "transaction", steps: this.transact(operation.steps), index };
    }
  }

  /** Runs the steps of a transaction. Nothing runs between them, so the log is a serial order of all transactions. */
  transact(steps: readonly TransactionStep[]): readonly AnsweredStep[] {
    return steps.map((step) => this.step(step));
  }

  /** Runs one step: a read ("r"), a write ("w") or an append. A read returns the key's list if it has one. */
  step(step: TransactionStep): AnsweredStep {
    const [action, key, value] = step;
    const cell = this.#cells.get(key);
    if (action === "r") return [action, key, cell?.list ?? cell?.value ?? null];
    if (action === "w") this.#set(cell, key, value);
    else this.#set(cell, key, null, [...(cell?.list ?? []), value]);
    return step;
  }

  /** Sets the content of a key. `cell` is the key's existing cell, or undefined if the key is new. */
  #set(cell: Cell | undefined, key: string, value: Value, list: Cell["list"] = null): void {
    let changed = cell;
    if (changed === undefined) {
      changed = { key, value, list, share: zeroDigest, stale: false };
      this.#cells.set(key, changed);
    } else {
      changed.value = value;
      changed.list = list;
    }

    if (changed.stale) return;
    changed.stale = true;
    // Reading `digest` hashes the stale cells, and empties their list.
    // oxlint-disable-next-line typescript/no-meaningless-void-operator -- the getter does the work
    if (this.#stale.push(changed) >= STALE_MAX) void this.digest;
  }
}
