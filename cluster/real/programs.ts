// Finds and inspects the executables that are installed on this machine.
import { accessSync, closeSync, constants, openSync, readSync, statSync } from "node:fs";
import { delimiter, join } from "node:path";
import type { Program } from "../launch.js";
import { orElse } from "../../common/index.js";

export const systemFolders: readonly string[] = ["/usr/local/bin", "/usr/bin", "/bin", "/usr/sbin", "/sbin"];

/** Whether the path is a file that this user may execute. */
export const isProgram = (path: string): boolean =>
  orElse(false, () => {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  });

/** Reads the first 256 bytes of a file. Linux reads the same bytes to decide how to run it, such as its `#!` line. */
export function headOf(path: string): string {
  const head = Buffer.alloc(256);
  const file = openSync(path, "r");
  try {
    return head.toString("utf8", 0, readSync(file, head));
  } finally {
    closeSync(file);
  }
}

/** Finds a program on PATH or in the system folders, which PATH may lack. */
export function findProgram(name: string): string | null {
  const folders = [...(process.env["PATH"] ?? "").split(delimiter).filter(Boolean), ...systemFolders];
  return folders.map((folder) => join(folder, name)).find(isProgram) ?? null;
}

/**
 * For nodes that run without Docker. If the node's program is a container image that names an alternative for such
 * nodes (`otherwise`), this returns the alternative. Any other program is returned as it is.
 */
export function withoutImage(program: Program): Program {
  return program.kind === "image" ? (program.otherwise ?? program) : program;
}
