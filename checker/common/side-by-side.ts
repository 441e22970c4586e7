// The data for a picture that shows two or more sequences that disagree, such as two polls of a log, one below the
// other.

export interface Cell {
  /** The item's position in a few letters, such as "offset 7". */
  readonly title: string;
  readonly text: string;
  /** Highlights an item that contradicts another row, or one that should be there and is not. */
  readonly mark?: "wrong" | "missing";
}

/** Each sequence is a row. Cells with the same index stand below each other, and about ten fit into a row. */
export interface SideBySide {
  readonly caption: string;
  readonly rows: readonly {
    /** Who saw this sequence. */
    readonly label: string;
    /** Null leaves a gap in the row. */
    readonly cells: readonly (Cell | null)[];
  }[];
}
