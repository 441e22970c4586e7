// The part of `minos init` that writes minos.yaml (plan/project-file.ts).
//
// A user may call `init` twice, first for the roles alone and then for a client. So a file that exists gets the fields
// that it lacks, and keeps all that it has.
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { isMap, parseDocument } from "yaml";
import { UsageError, writeAtomically } from "../../common/index.js";
import { redacted } from "../../history/index.js";
import { misnamedFile, nearMissesOf, projectFile } from "../../plan/index.js";
import { makeFolder, readText, type OptionName } from "../../run/index.js";

/** A field without a value is left out. */
export type ProjectFields = { readonly [Name in OptionName]?: string | undefined };

const heading = `# What the commands of Minos test when you start them in this folder.
# An option on the command line overrides its field. docs/plans.md lists the fields.
`;

/**
 * Returns the function that writes these fields to the project file in `folder`, and that returns the lines to print.
 * Throws UsageError if a file of that name is no project file, or if there is a near miss of the name.
 */
export function planProjectFile(folder: string, fields: ProjectFields): () => readonly string[] {
  const path = join(folder, projectFile);
  const [misnamed] = nearMissesOf(path);
  if (misnamed !== undefined) throw misnamedFile(misnamed, path);

  const isNew = !existsSync(path);
  const document = parseDocument(isNew ? "" : readText(path, path));

  const isProjectFile = document.errors.length === 0 && isMap(document.contents) && !document.has("x-minos");
  if (!isNew && !isProjectFile)
    throw new UsageError(`${path} is not a file that minos init can add to; nothing was written`, "move it away");

  const given = Object.entries(fields).filter(([, value]) => value !== undefined);
  const missing = given.filter(([name]) => !document.has(name));
  const different = given.filter(([name, value]) => document.has(name) && document.get(name) !== value);
  for (const [name, value] of missing) document.set(name, value);

  return () => {
    const kept = different.map(([name, value]) => `kept     the field ${name} of ${path}, which is not ${value}`);
    if (missing.length === 0) return kept.length > 0 ? kept : [`kept     ${path}`];

    makeFolder(dirname(path));
    writeAtomically(path, (isNew ? heading : "") + document.toString({ lineWidth: 0 }));
    const names = missing.map(([name]) => name).join(", ");
    const warnings = missing
      .filter(([, value = ""]) => redacted(value) !== value)
      .map(([name]) => `warning  The field ${name} seems to hold a secret. Move it into a variable before you commit.`);
    return [isNew ? `wrote    ${path}` : `added    ${names} to ${path}`, ...kept, ...warnings];
  };
}
