// Reads a table of fixes. README.md in this folder explains its columns.
import { readFileSync } from "node:fs";

/** A place in a system's source that runs only in the situation of a fixed bug. */
export interface Fix {
  /** The number of the pull request, or the commit. */
  readonly pr: string;
  /** The short name of a module, followed by the path within it. */
  readonly file: string;
  /** The lines, from 1, in front of which the counter goes. */
  readonly lines: readonly number[];
  /** The condition in Go under which the counter counts. */
  readonly condition: string;
  /** The hardest thing that the bug needs, such as `fault` or `race`. */
  readonly needs: string;
  readonly situation: string;
}

/** A release of a system, and the fixes that it contains. */
export interface FixTable {
  readonly system: string;
  readonly version: string;
  /** The name of the server's executable file. */
  readonly program: string;
  /** Go's build tags. */
  readonly tags: string;
  /** The Go modules that get counters, each as `path@version`. The first one is the program. */
  readonly modules: readonly { readonly shortName: string; readonly module: string }[];
  readonly fixes: readonly Fix[];
}

export const systemsWithTable: readonly string[] = ["etcd", "nats"];

export function readFixTable(system: string): FixTable {
  const lines = readFileSync(new URL(`${system}.tsv`, import.meta.url), "utf8")
    .split("\n")
    .filter(Boolean);

  const valuesOf = (name: string): readonly string[][] =>
    lines.filter((line) => line.startsWith(`# ${name} `)).map((line) => line.split(" ").slice(2));
  const valueOf = (name: string): string => valuesOf(name)[0]?.[0] ?? "";
  const [columns = [], ...rows] = lines.filter((line) => !line.startsWith("#")).map((line) => line.split("\t"));

  return {
    system,
    version: valueOf("version"),
    program: valueOf("program"),
    tags: valueOf("tags"),
    modules: valuesOf("module").map(([shortName = "", module = ""]) => ({ shortName, module })),
    fixes: rows.map((cells) => fixOf((column) => cells[columns.indexOf(column)] ?? "")),
  };
}

function fixOf(cellOf: (column: string) => string): Fix {
  return {
    pr: cellOf("pr"),
    file: cellOf("file"),
    lines: cellOf("line").split(",").map(Number),
    condition: cellOf("when") === "-" ? "true" : cellOf("when"),
    needs: cellOf("needs"),
    situation: cellOf("situation"),
  };
}
