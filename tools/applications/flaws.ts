// Reads the applications with planted flaws. test/applications/README.md describes their folders.
import { globSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import * as v from "valibot";
import { parse } from "yaml";
import { packageInfo } from "../../common/index.js";

const pattern = v.pipe(
  v.string(),
  v.transform((source) => new RegExp(source, "i")),
);

const flawSchema = v.strictObject({
  mistake: v.string(),
  provoked_by: v.string(),
  only: v.optional(v.string()),
  symptom: v.picklist(["lost", "duplicate"]),
  guilty: v.pipe(v.array(v.strictObject({ service: v.string(), request: pattern })), v.nonEmpty()),
  other_fix: v.optional(v.string()),
});

export type Flaw = v.InferOutput<typeof flawSchema> & { readonly name: string };

export interface Application {
  readonly name: string;
  readonly folder: string;
  readonly flaws: readonly Flaw[];
}

/** Throws an Error that names the file and the field if a `flaws.yaml` is malformed. */
export function readApplications(): readonly Application[] {
  const parent = join(packageInfo().root, "test", "applications");

  return globSync("*/flaws.yaml", { cwd: parent })
    .toSorted()
    .map((file) => {
      const read = v.safeParse(v.record(v.string(), flawSchema), parse(readFileSync(join(parent, file), "utf8")));
      if (!read.success) throw new Error(`${file}: ${v.summarize(read.issues)}`);

      const flaws = Object.entries(read.output).map(([name, flaw]) => ({ name, ...flaw }));
      return { name: dirname(file), folder: join(parent, dirname(file)), flaws };
    });
}
