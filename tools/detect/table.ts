// Reads a table of bugs. README.md in this folder explains its columns.
import { readFileSync } from "node:fs";

/** One change to a system's source. A bug may need several. */
export interface Edit {
  /** The number of the pull request that has fixed the bug, or the name of a witness. */
  readonly bug: string;
  /** The short name of a module, followed by the path within it. */
  readonly file: string;
  /** The line, from 1. */
  readonly line: number;
  /** The piece of the line to replace, or null for all of it. */
  readonly find: string | null;
  /** The Go code for that place. */
  readonly put: string;
}

/** A release of a system, and the edits that put fixed bugs back into it. */
export interface BugTable {
  readonly system: string;
  readonly version: string;
  /** The name of the server's executable file. */
  readonly program: string;
  /** The Go modules that are edited, each as `path@version`. The first one is the program. */
  readonly modules: readonly { readonly shortName: string; readonly module: string }[];
  readonly edits: readonly Edit[];
}

export const systemsWithTable: readonly string[] = ["etcd", "nats"];

export function readBugTable(system: string): BugTable {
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
    modules: valuesOf("module").map(([shortName = "", module = ""]) => ({ shortName, module })),
    edits: rows.map((cells) => editOf((column) => cells[columns.indexOf(column)] ?? "")),
  };
}

function editOf(cellOf: (column: string) => string): Edit {
  return {
    bug: cellOf("bug"),
    file: cellOf("file"),
    line: Number(cellOf("line")),
    find: cellOf("find") === "-" ? null : cellOf("find"),
    put: cellOf("put"),
  };
}

/** The bugs and the witnesses. The position of each in this list is the number of its switch. */
export const bugsOf = ({ edits }: BugTable): readonly string[] => [...new Set(edits.map(({ bug }) => bug))];
