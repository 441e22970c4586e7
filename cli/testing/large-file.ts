// Gives large files to commands. The files are sparse, so they cost no disk space.
import { truncateSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { folderWith } from "./perform.js";

/** Returns a function that runs a command in a folder with `large.json`, which begins with `start`, and `small.edn`. */
export function withLargeFile(bytes: number, start = "") {
  const { cwd, minos } = folderWith({ "large.json": start, "small.edn": "{:type :ok, :value [[:w 1 1]]}\n" });
  truncateSync(join(cwd, "large.json"), bytes);
  return (command: string) => minos(...command.split(" "));
}

/** Gives the command a file that is one line of 600 MB, and expects an error that names the file and the limit. */
export async function expectLargeFileRefused(command: string): Promise<void> {
  const { code, out, err } = await withLargeFile(600e6)(`${command} ./large.json`);

  expect(out + err).toMatch(/large\.json[^]*larger than the limit of \d+ MiB/);
  expect(code).toBe(254);
}
