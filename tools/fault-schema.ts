// The JSON Schemas of faults and of compositions, made from the fields that the parser reads.
import { toJsonSchema } from "@valibot/to-json-schema";
import * as v from "valibot";
import { compositions, builtInKinds, group, listedFields, target, trialSchema, withTimes } from "../nemesis/index.js";

type Described = { readonly schema: v.GenericSchema; readonly description: string };

function schemaText(
  file: string,
  title: string,
  description: string,
  entries: readonly Described[],
  definitions: Readonly<Record<string, v.GenericSchema>>,
): string {
  const all = v.union(entries.map((entry) => v.pipe(entry.schema, v.description(entry.description))));
  const { $schema: _, ...schema } = toJsonSchema(all, {
    target: "draft-2020-12",
    definitions,
    // JSON has no infinite numbers, and no schema can say that the two ends of a link differ.
    ignoreActions: ["finite", "check"],
  });
  const $schema = "https://json-schema.org/draft/2020-12/schema";
  const made = `${description} Made by tools/generated-docs.ts.`;
  return `${JSON.stringify({ $schema, $id: file, title, description: made, ...schema }, null, 2)}\n`;
}

export const faultSchemaText = (): string =>
  schemaText(
    "fault.schema.json",
    "Fault",
    "One fault of a plan's schedule. Times are milliseconds since load began; docs/fault-kinds.md says how each kind is confirmed.",
    [...builtInKinds().values()].map((kind) => ({ ...kind, schema: withTimes(kind.schema, listedFields) })),
    // Every kind has the fields of a step, so the schema describes each of them once.
    { group, target, ...listedFields },
  );

export const compositionSchemaText = (): string =>
  schemaText(
    "composition.schema.json",
    "Composition",
    "Faults made of faults, in the schedule of a plan file: docs/faults.md has an example of each. Nested items are checked when the file is read.",
    compositions,
    { group, target },
  );

export const trialSchemaText = (): string =>
  schemaText(
    "trial.schema.json",
    "Trial",
    "One trial of a plan's schedule: docs/faults.md explains it. Its steps are checked by their kinds when the file is read.",
    [{ schema: trialSchema, description: "A few faults, after which the system must recover and is checked." }],
    {},
  );
