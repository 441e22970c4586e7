// What the page of a report carries about the matrix. A cell is named by its position in the `results` of the matrix.
import type { Step, Way } from "../../way/way.js";
import type { Breakage, WayStep } from "../cell.js";
import type { CellOutcome } from "../events.js";

/** Connects the panel with its component in the viewer, and is the place of its section. */
export const matrixId = "matrix";

/** A row of a table: one step, and its cells. */
export interface MatrixRow {
  readonly step: WayStep;
  readonly cells: Readonly<Partial<Record<Breakage, number>>>;
  /** The numbers of the finds in whose window the step lies. */
  readonly windows: readonly number[];
}

export interface RowGroup {
  /** For second hits, what has come before them. Requests stand in backticks. */
  readonly heading?: string;
  readonly rows: readonly MatrixRow[];
}

export const stages = ["first", "second", "load"] as const;
export type Stage = (typeof stages)[number];

/** The cells of one way at one depth, or under load. */
export interface MatrixTable {
  readonly way: number;
  readonly stage: Stage;
  readonly groups: readonly RowGroup[];
}

/** A step without what differs between ids. Hundreds of diagrams share a few dozen of these. */
export type SharedStep = Omit<Step, "timeNs" | "idempotencyKey">;
/** The position of a shared step, the milliseconds since the step before, and the idempotency key of a call. */
export type PackedStep = readonly [shared: number, afterMs: number, idempotencyKey?: string];
export type PackedWay = Omit<Way, "steps" | "partsAt"> & { readonly steps: readonly PackedStep[] };

export interface ShownCell {
  readonly outcome: CellOutcome;
  /** The experiment and its result, or why it has none. Requests stand in backticks. */
  readonly text: string;
  /** The number of the find to which a failed cell belongs. */
  readonly find?: number | undefined;
  /** The way of the id that was hit, and then that of another id if the harm was done to others. */
  readonly diagrams: readonly PackedWay[];
}

export interface ShownFind {
  readonly text: string;
  /** The cell that has been repeated. */
  readonly cell: number;
  /** The index of its violation in the verdict. Absent if the checker only suspects it. */
  readonly violation?: number | undefined;
}

export interface MatrixContent {
  readonly summary: string;
  /** Says for each way which ids take it. */
  readonly ways: readonly string[];
  readonly tables: readonly MatrixTable[];
  readonly cells: readonly ShownCell[];
  /** The finds are numbered from 1 in this order, as `--find` numbers the confirmed ones. */
  readonly finds: readonly ShownFind[];
  readonly sharedSteps: readonly SharedStep[];
}

export const cellsOf = ({ groups }: MatrixTable): readonly number[] =>
  groups.flatMap(({ rows }) => rows.flatMap(({ cells }) => Object.values(cells)));

export function unpackedWay({ steps, ...way }: PackedWay, sharedSteps: readonly SharedStep[]): Way {
  let timeMs = 0;
  const unpacked = steps.flatMap(([position, afterMs, idempotencyKey]) => {
    const shared = sharedSteps[position];
    timeMs += afterMs;
    return shared === undefined ? [] : { ...shared, timeNs: timeMs * 1e6, idempotencyKey };
  });
  return { ...way, steps: unpacked, partsAt: null };
}
