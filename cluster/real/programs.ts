// Programs of this machine.
import { accessSync, closeSync, constants, openSync, readSync, statSync } from "node:fs";
import { delimiter, join } from "node:path";
import type { Program } from "../launch.js";
import { orElse } from "../../common/index.js";

export const systemFolders: readonly string[] = ["/usr/local/bin", "/usr/bin", "/bin", "/usr/sbin", "/sbin"];

export const isProgram = (path: string): boolean =>
  orElse(false, () => {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  });

/** As many bytes of a file as the kernel reads to decide how it runs it. */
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

/** What runs where there is no image. A program that has only an image stays as it is. */
export function withoutImage(program: Program): Program {
  return program.kind === "image" ? (program.otherwise ?? program) : program;
}
