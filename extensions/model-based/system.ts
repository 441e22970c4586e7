// Attaches models to a system, and checks their form, because a model may come from plain JavaScript.
import * as v from "valibot";
import { plainCopyOf, type Cluster, type System } from "../../cluster/index.js";
import { unknownName, UsageError } from "../../common/index.js";
import { operationsOfKind } from "./draws.js";
import { operationKinds, type ObjectModel, type ObjectModels } from "./model.js";

const hint = "see docs/object-models.md#the-fields-of-a-model";
const maxObjects = 64;

const method = v.function("expected a function");

/** A misspelt field would silently get its default, so unknown fields are refused. */
const fields = <Entries extends v.ObjectEntries>(entries: Entries) =>
  v.strictObject(entries, ({ expected }) => {
    if (expected === "Object") return "expected an object";
    return expected === "never" ? `unknown field; the fields are ${Object.keys(entries).join(", ")}` : "missing field";
  });

const operationSchema = fields({
  kind: v.picklist(operationKinds, `expected one of ${operationKinds.join(", ")}`),
  weight: v.optional(v.pipe(v.number(), v.finite(), v.minValue(0))),
  isAtomic: v.optional(v.boolean("expected true or false")),
  step: method,
  ...v.entriesFromList(["draw", "audit", "isReliable", "hasCaughtUp"], v.optional(method)),
});

const modelSchema = fields({
  name: v.pipe(v.string(), v.regex(/^[a-z][a-z0-9-]*$/, "expected lowercase letters, digits and dashes")),
  objects: v.optional(v.pipe(v.number(), v.integer(), v.minValue(1), v.maxValue(maxObjects))),
  initial: v.unknown(),
  operations: v.record(v.string(), operationSchema),
  ...v.entriesFromList(["afterCrash", "connect", "excuse"], v.optional(method)),
  ...v.entriesFromList(["limitations", "avoids"], v.optional(v.array(v.string()))),
});

function assertModels(models: readonly ObjectModel[]): void {
  const [issue] = v.safeParse(v.array(modelSchema, "expected a list"), models).issues ?? [];
  if (issue !== undefined) {
    const path = ["models", ...(issue.path ?? []).map(({ key }) => String(key))].join(".");
    throw new UsageError(`withObjectModels(): ${path}: ${issue.message}`, hint);
  }

  for (const [index, { name, operations }] of models.entries()) {
    if (models.findIndex((other) => other.name === name) !== index)
      throw new UsageError(`withObjectModels(): two models are named ${name}`, "rename one of them");

    const kinds = new Set(Object.values(operations).map(({ kind }) => kind));
    if (!kinds.has("write") || !kinds.has("read"))
      throw new UsageError(`withObjectModels(): the model ${name} needs at least one write and one read`, hint);

    const atomicKinds = new Set(
      Object.values(operations).flatMap(({ kind, isAtomic }) => (isAtomic === true ? kind : [])),
    );
    if (atomicKinds.size > 0 && !(atomicKinds.has("write") && atomicKinds.has("read")))
      throw new UsageError(
        `withObjectModels(): in the model ${name}, no operations could overlap`,
        "give `isAtomic: true` to at least one write and one read",
      );
  }
}

/**
 * Returns the system with models of its objects (docs/object-models.md). Each run on real nodes then sends random programs to
 * a few such objects beside its workload, and compares every answer and every replica with the model.
 *
 * If `system` is a function of the settings, or a promise, so is the result. Throws UsageError if a model lacks a field, or has an unknown one.
 *
 * @example
 * ```ts
 * import { store, withObjectModels, type ObjectModel } from "minos-suite";
 *
 * const cell: ObjectModel<number | null> = {
 *   name: "cell",
 *   initial: null,
 *   operations: {
 *     put: { kind: "write", draw: ({ unique }) => unique, step: (_state, value: number) => ({ state: value }) },
 *     get: { kind: "read", step: (state) => ({ output: state }) },
 *   },
 * };
 * const system = withObjectModels(await store(), [cell]);
 * ```
 */
export function withObjectModels<Described extends object>(system: Described, models: ObjectModels): Described {
  if (typeof models !== "function") assertModels(models);

  return attach(system, models) as Described;
}

function attach(system: unknown, models: ObjectModels): unknown {
  if (typeof system === "function") return (...settings: readonly unknown[]) => attach(system(...settings), models);
  if (system instanceof Promise) return system.then((described) => attach(described, models));
  if (typeof system !== "object" || system === null)
    throw new UsageError("withObjectModels(): the first argument is not a system", "see docs/system-module.md");

  // A system may have models already, as the built-in ones do.
  return { ...plainCopyOf(system), objectModels: [...attachedTo(system), models] };
}

const attachedTo = ({ objectModels = [] }: { readonly objectModels?: readonly ObjectModels[] }) => objectModels;

/** The models of one run. Throws UsageError if one is malformed, or calls a function that the client lacks. */
export function modelsOf(
  system: System,
  cluster: Pick<Cluster, "nodes" | "thresholds">,
  speed = 1,
): readonly ObjectModel[] {
  const run = { nodes: cluster.nodes, thresholds: cluster.thresholds ?? {}, speed };
  const models = attachedTo(system as object).flatMap((given) => (typeof given === "function" ? given(run) : given));
  assertModels(models);

  for (const { name, operations } of models.filter((model) => model.connect === undefined)) {
    const lacking = Object.keys(operations).filter((operation) => !system.functions.includes(operation));
    if (lacking.length > 0)
      throw new UsageError(
        `the model ${name} calls ${lacking.join(", ")}, which the client does not have`,
        "implement each operation of the model in the client, and list it under `functions`",
      );
  }
  return models;
}

/**
 * Applies the option `model_writes`, with which shrinking narrows a program. A write that it leaves out gets the weight 0, so
 * only an audit may still send it. Throws UsageError for a name that is no write of these models.
 */
export function withOnlyWrites(models: readonly ObjectModel[], option: string | undefined): readonly ObjectModel[] {
  const kept = option?.split(",") ?? [];
  const writesOf = (model: ObjectModel): readonly string[] =>
    operationsOfKind(model, "write").map(([name]) => `${model.name}.${name}`);

  const allWrites = models.flatMap(writesOf);
  const unknown = kept.find((name) => !allWrites.includes(name));
  if (unknown !== undefined) throw unknownName("write of a model", unknown, allWrites, "--model-writes: ");

  return models.map((model) => {
    if (!writesOf(model).some((name) => kept.includes(name))) return model;

    const resting = operationsOfKind(model, "write")
      .filter(([name]) => !kept.includes(`${model.name}.${name}`))
      .map(([name, operation]) => [name, { ...operation, weight: 0 }] as const);
    return { ...model, operations: { ...model.operations, ...Object.fromEntries(resting) } };
  });
}
