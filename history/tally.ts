// Counts failures by reason, so that ten thousand errors become a few lines.

export interface CountedReason {
  /** Numbers and ids in which the reasons differ (ports, times) are replaced by "…". */
  readonly reason: string;
  readonly count: number;
}

interface Kind {
  /** Alternating text and numbers. */
  readonly pieces: string[];
  count: number;
}

const kindsLimit = 50;
const longestReason = 200;
/** What differs between repeats of one error. */
const varying = [
  /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/, // a UUID
  /\[[\da-f.]*:[\da-f:.]+\]|\d+(?:\.\d+){3}|localhost/, // an address
  /(?<![a-z\d])(?=[a-z]*\d+[a-z])[a-z\d]{6,}/, // an id that mixes letters and digits
  /(?=[a-f]*\d)[\da-f]{4,}|\d+/,
];
const number = new RegExp(`(${varying.map(({ source }) => source).join("|")})`, "i");

const rowOf = ({ pieces, count }: Kind): CountedReason => ({ reason: pieces.join(""), count });

export class ReasonTally {
  readonly #kinds = new Map<string, Kind>();
  #others = 0;
  #latest: Kind | null = null;
  #latestReason: string | null = null;

  /** Counts a reason, ignoring its numbers. All kinds after the fiftieth share one count. */
  add(reason: string): void {
    // A dead node gives thousands of equal errors in a row.
    if (reason === this.#latestReason && this.#latest !== null) return void (this.#latest.count += 1);
    this.#latestReason = reason;
    const text = reason.replaceAll(/\s+/g, " ").trim();
    const pieces = (text.length > longestReason ? `${text.slice(0, longestReason)}…` : text).split(number);
    const name = pieces.filter((_, at) => at % 2 === 0).join("#");
    let kind = this.#kinds.get(name) ?? null;
    if (kind !== null) {
      kind.count += 1;
      for (const [at, piece] of pieces.entries()) if (kind.pieces[at] !== piece) kind.pieces[at] = "…";
    } else if (this.#kinds.size < kindsLimit) {
      kind = { pieces, count: 1 };
      this.#kinds.set(name, kind);
    } else this.#others += 1;
    this.#latest = kind;
  }

  /** The most frequent first. */
  get rows(): readonly CountedReason[] {
    const kinds = [...this.#kinds.values()].map(rowOf);
    const others = this.#others === 0 ? [] : [{ reason: "other reasons", count: this.#others }];
    return [...kinds, ...others].toSorted((one, other) => other.count - one.count);
  }

  /** Never the count that the rare kinds share. */
  get commonest(): CountedReason | null {
    return [...this.#kinds.values()].map(rowOf).toSorted((one, other) => other.count - one.count)[0] ?? null;
  }

  /** Lists the latest reason, then the most frequent: `timed out (once) and 3 other reasons`. */
  text(max = 2): string {
    const latest = this.#latest === null ? [] : [rowOf(this.#latest)];
    const rows = [...latest, ...this.rows.filter(({ reason }) => reason !== latest[0]?.reason)];
    const shown = rows
      .slice(0, max)
      .map(({ reason, count }) => `${reason} (${count === 1 ? "once" : `${count} times`})`);
    const more = rows.length - shown.length;
    return `${shown.join(", ")}${more === 0 ? "" : ` and ${more} other ${more === 1 ? "reason" : "reasons"}`}`;
  }
}
