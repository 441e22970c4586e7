// Finds stored runs.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { runDirectoryAt, type RunDirectory } from "../../run/index.js";

/** The runs below a folder, with or without a verdict. It follows no link, so `latest` does not count twice. */
export function runsBelow(folder: string): readonly RunDirectory[] {
  let entries;
  try {
    entries = readdirSync(folder, { withFileTypes: true });
  } catch {
    // A hunt may remove a folder at any time.
    return [];
  }
  const isRun =
    entries.some(({ name }) => name === "environment.json") && entries.some(({ name }) => name === "plan.json");
  if (isRun) return [runDirectoryAt(folder)];
  return entries.filter((entry) => entry.isDirectory()).flatMap(({ name }) => runsBelow(join(folder, name)));
}
