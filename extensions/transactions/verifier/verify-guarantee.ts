// Checks that an excerpt (excerpt.ts) breaks a session guarantee. It applies the definitions of
// extensions/weaker-models/README.md to all pairs of the excerpt's steps, and shares no code with the engine.
import { outcomeCodes } from "../history/transaction-history.js";
import type { Definition } from "./definitions.js";
import { precedes, shownOrders, type Excerpt, type Read, type KeyAccess, type Write } from "./excerpt.js";

type Guarantee = NonNullable<Definition["guarantee"]>;

export function breaksGuarantee(excerpt: Excerpt, guarantee: Guarantee): boolean {
  const check = new GuaranteeCheck(excerpt, guarantee);
  if (check.readsLaterOwnWrite()) return true;

  const [earlier, later] = guarantee;
  if (later === "write") return check.reordersWrites() || check.missesDependency();
  return earlier === "write" ? check.missesOwnWrite() : check.goesBack();
}

class GuaranteeCheck {
  /** The committed writes that other transactions may see. */
  readonly #writes: readonly Write[];
  /** The reads, with only those writes in `shows`. A dirty read of a register is left out. */
  readonly #reads: readonly Read[];
  /** For each write, the writes that the history shows to be older. */
  readonly #shownOlder = new Map<Write, Set<Write>>();
  /** For each write, the writes on which the guarantee makes it depend, directly or not. */
  readonly #dependencies = new Map<Write, Set<Write>>();

  constructor(
    private readonly excerpt: Excerpt,
    [earlier, later]: Guarantee,
  ) {
    const { isList, committed } = excerpt;
    const isVersion = (write: Write): boolean => committed.has(write.transaction) && (isList || write.isFinal);
    this.#writes = excerpt.writes.filter(isVersion);
    this.#reads = excerpt.reads
      .filter(({ shows }) => isList || shows.every(isVersion))
      .map((read) => ({ ...read, shows: read.shows.filter(isVersion) }));

    for (const write of this.#writes) this.#shownOlder.set(write, new Set());
    for (const [older, newer] of shownOrders(excerpt)) this.#shownOlder.get(newer)?.add(older);

    const directDependencies = (write: Write): readonly Write[] => {
      if (earlier === "write") return this.#writes.filter((other) => this.#isEarlierWrite(other, write));
      return later === "write" ? this.#readsBefore(write).flatMap(({ shows }) => shows) : [];
    };
    const direct = new Map(this.#writes.map((write) => [write, new Set(directDependencies(write))]));
    for (const write of this.#writes) {
      const all = new Set(direct.get(write));
      for (const dependency of all) for (const further of direct.get(dependency) ?? []) all.add(further);
      this.#dependencies.set(write, all);
    }
  }

  readsLaterOwnWrite(): boolean {
    return this.#reads.some((read) => read.shows.some((write) => this.#isEarlierRead(read, write)));
  }

  missesOwnWrite(): boolean {
    return this.#reads.some((read) =>
      this.#writes.some((write) => this.#isEarlierWrite(write, read) && this.#misses(read, write)),
    );
  }

  goesBack(): boolean {
    return this.#reads.some((read) => {
      const earlierReads = this.#readsBefore(read).filter(({ key }) => key === read.key);
      if (earlierReads.some(({ shows }) => shows.some((write) => this.#misses(read, write)))) return true;

      const returned = earlierReads.map(({ shows }) => shows.at(-1));
      const first = returned.indexOf(read.shows.at(-1));
      return first >= 0 && returned.slice(first).some((write) => write !== read.shows.at(-1));
    });
  }

  reordersWrites(): boolean {
    return [...this.#dependencies].some(([write, dependencies]) =>
      [...dependencies].some((dependency) => dependency === write || this.#shownOlder.get(dependency)?.has(write)),
    );
  }

  missesDependency(): boolean {
    return this.#reads.some((read) => {
      const seen = this.#readsBefore(read).flatMap(({ shows }) => shows);
      const required = new Set(seen.flatMap((write) => [...(this.#dependencies.get(write) ?? [])]));
      return [...required].some((write) => this.#misses(read, write) && !this.#mayHaveSeen(read, write));
    });
  }

  #isEarlierWrite(write: Write, step: KeyAccess): boolean {
    return precedes(this.excerpt.history, write.transaction, step.transaction, "session");
  }

  #isEarlierRead(read: Pick<KeyAccess, "step" | "transaction">, step: KeyAccess): boolean {
    if (read.transaction === step.transaction) return read.step < step.step;
    return precedes(this.excerpt.history, read.transaction, step.transaction, "session");
  }

  #readsBefore(step: KeyAccess): readonly Read[] {
    return this.#reads.filter((read) => this.#isEarlierRead(read, step));
  }

  #misses({ key, shows }: Pick<Read, "key" | "shows">, write: Write): boolean {
    if (key !== write.key || shows.includes(write)) return false;
    const [source] = shows;
    if (this.excerpt.isList || source === undefined) return true;
    return this.#shownOlder.get(write)?.has(source) === true || this.#dependencies.get(write)?.has(source) === true;
  }

  /**
   * Whether an earlier read of the session may have seen the write. Leaving out such a read would turn a correct history
   * into a faulty one, so this looks at the reads of the whole history, and not only at those of the excerpt.
   */
  #mayHaveSeen(read: Read, write: Write): boolean {
    const { history, isList } = this.excerpt;
    const { firstStep, firstValue, values, isWrite, key, time, callNs, returnNs, outcome } = history;
    const valueOf = ({ step }: Write) => values[firstValue[step] ?? 0];

    for (let transaction = 0; transaction <= read.transaction; transaction++) {
      if (outcome[transaction] !== outcomeCodes.ok) continue;
      const endsTooEarly = time !== "none" && (returnNs[transaction] ?? 0) < (callNs[write.transaction] ?? 0);

      for (let step = firstStep[transaction] ?? 0; step < (firstStep[transaction + 1] ?? 0); step++) {
        if (isWrite[step] === 1 || key[step] !== read.key || !this.#isEarlierRead({ step, transaction }, read))
          continue;
        const answer = values.subarray(firstValue[step], firstValue[step + 1]);
        if (answer.includes(valueOf(write) ?? -1)) return true;
        if (isList || endsTooEarly || answer.length === 0) continue;

        const source = this.#writes.find((other) => valueOf(other) === answer[0]);
        if (source === undefined || !this.#misses({ key: read.key, shows: [source] }, write)) return true;
      }
    }
    return false;
  }
}
