// Builds of all mutants, for tests: each is made once for a folder, and its core imported as a
// value.
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { SystemBuild } from "../../build.js";
import { buildPatched } from "../../patch.js";
import type { MakeCore } from "../../testing/stage.js";
import { mutants, type Mutant } from "../index.js";

export async function buildOf(mutant: Mutant, folder: string): Promise<SystemBuild> {
  return buildPatched(mutant.patch, join(folder, mutant.id));
}

export async function coreOf(build: SystemBuild): Promise<MakeCore> {
  const module = (await import(pathToFileURL(join(build.directory, build.core)).href)) as { createCore: MakeCore };
  return module.createCore;
}

export function mutantNamed(id: string): Mutant {
  const mutant = mutants.get(id);
  if (mutant === undefined) throw new Error(`no mutant is called ${id}`);
  return mutant;
}
