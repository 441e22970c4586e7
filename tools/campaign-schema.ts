// Builds docs/schemas/campaign.schema.json from the registries that the parser also reads. Only the
// parser checks the limits of duration strings, the order of seed ranges, and module paths.
import "../extensions/install.js";
import { toJsonSchema } from "@valibot/to-json-schema";
import { optionNamed, planSchema, runOptions, type OptionName, type RunOption } from "../run/index.js";
import { requirementNames } from "../checker/index.js";
import { backendNames } from "../plan/index.js";
import { builtInKinds, familyNames, presetNames } from "../nemesis/index.js";
import { allWorkloads } from "../workloads/index.js";

type Schema = Readonly<Record<string, unknown>>;

const duration: Schema = { type: "string", pattern: "^\\d+(\\.\\d+)?(ms|s|m|h)$" };
const seedRanges: Schema = { type: "string", pattern: "^\\s*\\d+(\\.\\.\\d+)?\\s*(,\\s*\\d+(\\.\\.\\d+)?\\s*)*$" };
const seed: Schema = { type: "integer", minimum: 0, maximum: 2 ** 32 - 1 };
const anyWorkload = `(${[...allWorkloads().keys()].join("|")})`;
/** One workload, or several that run at the same time. */
const workload: Schema = {
  anyOf: [{ enum: [...allWorkloads().keys()] }, { type: "string", pattern: `^${anyWorkload}(,${anyWorkload})+$` }],
};

const anyFaults = `(?:${[...presetNames, ...familyNames(), ...builtInKinds().keys()].join("|")})`;
const nemesis: Schema = {
  type: "string",
  pattern: `^${anyFaults}(?:,${anyFaults})*$`,
};

function typeOf(option: RunOption): Schema {
  if (option.name === "workload") return workload;
  if (option.name === "nemesis") return nemesis;
  if (option.name === "on") return { enum: ["auto", ...backendNames()] };
  const { $schema: _, ...schema } = toJsonSchema(option.type.schema, { target: "draft-2020-12" });
  return option.type.placeholder === "duration" ? { anyOf: [schema, duration] } : schema;
}

const fields = (properties: Schema, more: Schema = {}): Schema => ({
  type: "object",
  additionalProperties: false,
  ...more,
  properties,
});
const list = (items: Schema): Schema => ({ type: "array", items });
const oneOrMore = (items: Schema): Schema => ({ anyOf: [items, list(items)] });
const orFields = (scalar: Schema, properties: Schema, more: Schema = {}): Schema => ({
  anyOf: [scalar, fields(properties, more), { type: "null" }],
});

/** The fields of a plan file. A stored plan has null where nothing was chosen. */
function planFields(): Schema {
  const faults = list({
    anyOf: [{ $ref: "fault.schema.json" }, { $ref: "trial.schema.json" }, { $ref: "composition.schema.json" }],
  });
  const properties = Object.fromEntries(
    runOptions
      .filter(({ field }) => field === undefined)
      .map((option) => [option.name, { description: option.help, anyOf: [typeOf(option), { type: "null" }] }]),
  );
  const checker = Object.fromEntries(
    (["time_ms", "memory_mb"] as const).map((name) => {
      const option = optionNamed(`checker_${name}`);
      return [name, { description: option.help, ...typeOf(option) }];
    }),
  );
  return fields(
    {
      ...properties,
      workload: orFields(workload, { name: workload, options: { type: "object" } }, { required: ["name"] }),
      nemesis: orFields(nemesis, { name: nemesis, options: { type: "object" }, faults }),
      faults,
      requirements: fields(
        Object.fromEntries(requirementNames().map((name) => [name, { type: "number", minimum: 0 }])),
      ),
      checker: fields(checker),
      version: { description: "Written into stored plans. An outdated one is refused." },
      build: { description: "Written into stored plans; ignored." },
      assumed_recovery_bound_ms: {
        type: "number",
        description: "Written into stored plans. A recovery_bound_ms that equals it is only a default, and no promise.",
      },
      extensions: {
        type: "array",
        items: { type: "string" },
        description:
          "Written into stored plans. The plan runs only if your own extensions of these names are installed.",
      },
      experiments: {
        type: "object",
        description:
          "Written into the plans with which Minos confirms or repeats a find, such as that of a regression.",
      },
      requirements_not_asked: { description: "Written into stored plans; ignored." },
    },
    { description: "Fields of a plan that every run starts from: docs/plans.md." },
  );
}

function campaignSchema(): Schema {
  const plan = { $ref: "#/$defs/plan" };
  const scalar = (name: OptionName): Schema => typeOf(optionNamed(name));
  const matrix = fields(
    {
      workload: oneOrMore(workload),
      nemesis: oneOrMore(nemesis),
      on: oneOrMore(scalar("on")),
      mutant: oneOrMore(scalar("mutant")),
      settings: oneOrMore(scalar("settings")),
      seed: {
        description: '"1..20", [1, 2, 7] or 7.',
        anyOf: [seed, seedRanges, list({ anyOf: [seed, seedRanges] })],
      },
      plan,
    },
    { description: "Every combination is a run; missing fields come from the plan." },
  );
  const excluded = fields({
    workload: { type: "string" },
    nemesis: { type: "string" },
    on: { type: "string" },
    mutant: { type: "string" },
    settings: { type: "string" },
    seed,
  });
  return {
    $schema: "https://json-schema.org/draft/2020-12/schema",
    $id: "campaign.schema.json",
    title: "Campaign",
    description: "A campaign file, YAML or JSON: docs/hunt.md#campaigns. Made by tools/generated-docs.ts.",
    ...fields(
      {
        name: { type: "string", pattern: "^[a-z0-9][a-z0-9-]*$", description: "Names the campaign's folder." },
        plan,
        matrix: { anyOf: [{ $ref: "#/$defs/matrix" }, { ...list({ $ref: "#/$defs/matrix" }), minItems: 1 }] },
        exclude: { ...list(excluded), description: "Skips runs that match all given fields." },
        canary: {
          type: "boolean",
          description: "Add runs with falsified answers, which the checker must detect: docs/verdict.md#test-strength.",
        },
        parallel: {
          type: "integer",
          minimum: 1,
          description: "Runs at a time; default: as many as the machine allows.",
        },
        budget: fields({ runs: { type: "integer", minimum: 1 }, time: duration }),
      },
      { required: ["matrix"] },
    ),
    $defs: { matrix, plan: planFields() },
  };
}

export function campaignSchemaText(): string {
  return `${JSON.stringify(campaignSchema(), null, 2)}\n`;
}

/** The schema of a stored plan.json, with the help of each option. */
export function planSchemaText(): string {
  const { properties = {}, ...schema } = toJsonSchema(planSchema, { target: "draft-2020-12" });
  const described = Object.entries(properties).map(([name, one]) => [
    name,
    { description: runOptions.find((option) => option.name === name)?.help, ...(one as Schema) },
  ]);
  const description =
    "A run's plan.json. A plan file may leave fields out (docs/plans.md); fault.schema.json describes each fault. Made by tools/generated-docs.ts.";
  const head = { $id: "plan.schema.json", title: "Plan", description };
  return `${JSON.stringify({ ...head, ...schema, properties: Object.fromEntries(described) }, null, 2)}\n`;
}
