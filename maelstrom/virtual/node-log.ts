// The standard error of a node in virtual time. It stays in memory, so only its end is kept.

interface Piece {
  readonly atNs: number;
  readonly text: string;
}

export class NodeLog {
  #older: readonly Piece[] = [];
  #newer: Piece[] = [];
  #newerBytes = 0;

  /** It keeps at least the last `keptBytes`, and about twice as many at most. */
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

  /** The lines from this time on. Each has the time of its beginning. */
  lines(sinceNs = -Infinity): readonly Piece[] {
    const lines: Piece[] = [];
    let begun: Piece | null = null;
    for (const { atNs, text } of [...this.#older, ...this.#newer].filter((piece) => piece.atNs >= sinceNs))
      for (const part of text.split(/(?<=\n)/)) {
        const line: Piece = { atNs: begun?.atNs ?? atNs, text: (begun?.text ?? "") + part };
        begun = part.endsWith("\n") ? null : line;
        if (begun === null) lines.push({ ...line, text: line.text.slice(0, -1) });
      }
    return begun === null ? lines : [...lines, begun];
  }
}
