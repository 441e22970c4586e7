// The standard error of a node in virtual time. The log stays in memory, so only its end is kept: when the newer half
// is full, it becomes the older half, and the previous older half is dropped.

/** A text, and the virtual time at which it was written. */
interface Piece {
  readonly atNs: number;
  readonly text: string;
}

export class NodeLog {
  #older: readonly Piece[] = [];
  #newer: Piece[] = [];
  #newerBytes = 0;

  /** The log keeps at least the last `keptBytes`, and at most about twice as many. */
  constructor(private readonly keptBytes: number) {}

  append(atNs: number, text: string): void {
    if (this.#newerBytes > this.keptBytes) {
      this.#older = this.#newer;
      this.#newer = [];
      this.#newerBytes = 0;
    }
    this.#newer.push({ atNs, text });
    this.#newerBytes += text.length + 1;
  }

  /** Joins the pieces from this time on into lines. Each line has the time at which its first piece was written. */
  lines(sinceNs = -Infinity): readonly Piece[] {
    const pieces = [...this.#older, ...this.#newer].filter((piece) => piece.atNs >= sinceNs);

    const lines: Piece[] = [];
    let unfinished: Piece | null = null;
    for (const { atNs, text } of pieces) {
      // This splits after each line break, and keeps it.
      for (const part of text.split(/(?<=\n)/)) {
        const line: Piece = { atNs: unfinished?.atNs ?? atNs, text: (unfinished?.text ?? "") + part };
        unfinished = part.endsWith("\n") ? null : line;
        if (unfinished === null) lines.push({ ...line, text: line.text.slice(0, -1) });
      }
    }
    return unfinished === null ? lines : [...lines, unfinished];
  }
}
