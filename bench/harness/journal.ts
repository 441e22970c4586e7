// The finished measurements, one on each line of a file. A benchmark that was cut short goes on from it.
import { appendFileSync, existsSync, mkdirSync, readFileSync } from "node:fs";
import { dirname } from "node:path";
import type { MeasuredRun } from "./one-run.js";
import type { PlainLoad } from "./plain-load.js";

interface Place {
  readonly row: string;
  /** The round from 1, or the seed. */
  readonly turn: number;
  readonly isQuick: boolean;
}

export type RunEntry = Place & { readonly kind: "run" } & MeasuredRun;
export type PlainEntry = Place & { readonly kind: "plain" } & PlainLoad;
type Entry = RunEntry | PlainEntry;

export class Journal {
  readonly #entries: Entry[];

  /** Quick trial runs and real measurements do not see each other. */
  constructor(
    readonly path: string,
    readonly isQuick: boolean,
  ) {
    mkdirSync(dirname(path), { recursive: true });
    const lines = existsSync(path) ? readFileSync(path, "utf8").split("\n").filter(Boolean) : [];
    this.#entries = lines.map((line) => JSON.parse(line) as Entry).filter((entry) => entry.isQuick === isQuick);
  }

  has(row: string, kind: Entry["kind"], turn: number): boolean {
    return this.#entries.some((entry) => entry.row === row && entry.kind === kind && entry.turn === turn);
  }

  add(entry: Entry): void {
    appendFileSync(this.path, `${JSON.stringify(entry)}\n`);
    this.#entries.push(entry);
  }

  runs(row: string): readonly RunEntry[] {
    return this.#entries.filter((entry): entry is RunEntry => entry.kind === "run" && entry.row === row);
  }

  plainLoads(row: string): readonly PlainEntry[] {
    return this.#entries.filter((entry): entry is PlainEntry => entry.kind === "plain" && entry.row === row);
  }
}
