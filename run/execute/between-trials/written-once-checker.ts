// Judges the reads of keys that are written only once (written-once.ts). Each read begins after its key's write was
// acknowledged, so it must return that value, and the check needs no search.
import {
  canonical,
  seconds,
  show,
  systemViolation,
  unknownReason,
  type Result,
  type UnknownReason,
  type Violation,
} from "../../../checker/index.js";
import { plural } from "../../../common/index.js";
import type { JsonValue, TimeNs } from "../../../history/index.js";

/** An acknowledged write. */
export interface Written {
  readonly key: string;
  readonly value: number | string;
  readonly acknowledgedNs: TimeNs;
  /** The node that has acknowledged the write, if Minos knows it. */
  readonly node?: string | undefined;
  /** Whether this is one of the first writes after an error of a disk. */
  readonly followsDiskError: boolean;
}

/** Stands for the node that has answered, if the clients choose their nodes themselves. */
export const anyReader = "The system";

/** An answered read. */
interface Read {
  readonly written: Written;
  /** The node that answered, or `anyReader`. */
  readonly reader: string;
  readonly callNs: TimeNs;
  readonly output: JsonValue;
}

/** The first wrong read of a key by one reader. */
interface Miss extends Read {
  /** The call of that reader's last read of the key, or null if that read was right. */
  readonly lastNs: TimeNs | null;
  /** Whether the reader had returned the value before it missed it. */
  readonly hasVanished: boolean;
}

export class WrittenOnceChecker {
  readonly name = "written-once";
  /** If a read that is called at or after this time still lacks a value, the write counts as lost. */
  lostFromNs = Infinity;
  /** The keys for which some read has returned the written value. */
  readonly shown = new Set<string>();
  /** The misses by reader and key. */
  readonly #misses = new Map<string, Miss>();
  /** The pairs of a reader and a key for which a read was right. */
  readonly #found = new Set<string>();

  constructor(
    /** Set if the workload does not require linearizable gets, so that a node must only catch up in the end. */
    readonly mayLag: boolean,
    private readonly initialValue: JsonValue,
    /** Whether the workload itself requires that a `get` returns what a `put` has written. */
    private readonly isRegister: boolean,
  ) {}

  /**
   * Takes an answered read, and returns whether it was right. A system that stores only text may return the number 7 as
   * "7", which counts as right.
   */
  take(read: Read): boolean {
    const { key, value } = read.written;
    const isRight = read.output === value || read.output === String(value);
    if (isRight) this.shown.add(key);

    const id = `${read.reader} ${key}`;
    const earlier = this.#misses.get(id);
    const firstMiss = earlier ?? { ...read, hasVanished: this.#found.has(id) };
    if (earlier !== undefined || !isRight) this.#misses.set(id, { ...firstMiss, lastNs: isRight ? null : read.callNs });
    if (!isRight) return false;

    this.#found.add(id);
    // A node that may lag has now caught up. If it loses the value later, that is a new miss, with a time of its own.
    if (this.mayLag && earlier !== undefined && this.#isEmpty(earlier.output)) this.#misses.delete(id);
    return true;
  }

  /** The keys that some reader still lacks. */
  missing(): readonly Written[] {
    return [...this.#misses.values()].filter(({ lastNs }) => lastNs !== null).map(({ written }) => written);
  }

  /** Reports one violation for each reader and each class of violation, such as "lost write". */
  check({ isUnsettled = false }: { readonly isUnsettled?: boolean }) {
    const misses = [...this.#misses.values()];
    const violations: Violation[] = [];
    for (const alike of Map.groupBy(misses, (miss) => `${miss.reader} ${this.#classOf(miss, isUnsettled)}`).values()) {
      // Where a node may lag, its earliest miss was allowed at the time, and would point to the wrong fault. A value
      // that has vanished shows when the damage was done.
      const first = (this.mayLag ? alike.find(({ hasVanished }) => hasVanished) : undefined) ?? alike[0];
      if (first === undefined) continue;
      const name = this.#classOf(first, isUnsettled);
      if (name === null) continue;
      const { callNs, written, hasVanished } = first;
      const window = {
        fromNs: written.acknowledgedNs,
        likelyNs: hasVanished ? callNs : written.acknowledgedNs,
        toNs: callNs,
      };
      violations.push({
        ...systemViolation(name, this.name, "get", callNs, describeMiss(first, alike.length - 1)),
        window,
        ...(first.reader !== anyReader && { replica: first.reader }),
      });
    }

    const figures = [{ name: "keys written once and read", value: this.shown.size }];
    const [first] = violations;
    // Under another workload, only a key that has come back shows that `get` and `put` mean what Minos takes them for.
    if (first !== undefined && !this.isRegister && this.shown.size === 0)
      return { valid: "unknown" as const, violations: [], unknown: [reasonOfOtherMeaning(first)], figures };

    // A node that may lag has the recovery bound to get a value, but no bound excuses a value that nobody has written.
    const isOnlyLate = this.mayLag && violations.every((violation) => violation.class === "lost write");
    const timing: Pick<Result, "isBoundByTime" | "restsOnRecoveryBound"> = isOnlyLate
      ? { isBoundByTime: true, restsOnRecoveryBound: true }
      : {};
    return { valid: violations.length === 0, violations, figures, ...timing };
  }

  /**
   * The class of the violation, or null if the miss is allowed. If the system has not settled after its faults, a
   * missing value may still come back, so it does not count as lost.
   */
  #classOf({ output, lastNs }: Miss, isUnsettled: boolean): string | null {
    if (!this.#isEmpty(output)) return "value from nowhere";
    if (!isUnsettled && lastNs !== null && lastNs >= this.lostFromNs) return "lost write";
    return this.mayLag ? null : "stale read";
  }

  #isEmpty(output: JsonValue): boolean {
    return output === null || canonical(output) === canonical(this.initialValue);
  }
}

const reasonOfOtherMeaning = ({ message }: Violation): UnknownReason => ({
  ...unknownReason("model-does-not-fit", `no get has returned what a put had written: ${message}`),
  advice:
    "if get and put are those of a register, `--workload read-write` confirms the loss; otherwise give these two functions other names",
});

const purposeOfKeys = "Minos writes such keys beside the workload, to see losses.";

function describeMiss({ reader, written, output, callNs, lastNs }: Miss, furtherKeys: number): string {
  const { key, value, acknowledgedNs, node } = written;
  const acknowledged = `acknowledged${node === undefined ? "" : ` by ${node}`} at ${seconds(acknowledgedNs)}`;
  const end = lastNs === null ? "A later get returned it" : `Its last get, at ${seconds(lastNs)}, lacked it`;
  const further = furtherKeys === 0 ? "" : ` The same holds for ${plural(furtherKeys, "more key")}.`;
  return `${reader} lacks ${key}, which was written once and ${acknowledged}: a get at ${seconds(callNs)} returned ${show(output)} instead of ${show(value)}. ${end}.${further} ${purposeOfKeys}`;
}
