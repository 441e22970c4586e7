// A user's own kind of fault. It becomes a definition like the built-in ones, and so gets the same
// parser, draws, executor and report.
import * as v from "valibot";
import type { Cluster, NodeName } from "../../cluster/index.js";
import { messageOf } from "../../common/index.js";
import { fieldOf, type JsonValue } from "../../history/index.js";
import type { Action } from "./actions.js";
import type { NodeControl } from "./node-control.js";
import { planOnNodes } from "./planning.js";
import { noted, notYet, type Confirmation, type Observation } from "./confirmation.js";
import { defineKind, timed, type FaultDefinition } from "./definition.js";
import { groupTargetNames, listOf, object, oneOf, read, whole } from "./fields.js";

/** Only `true` confirms. The history keeps the evidence, and the report shows it. */
type Sighting = boolean | { readonly confirmed: boolean; readonly evidence: JsonValue };

/** A fault that has started. Minos calls `seenOn` and `seenOff` again and again, until they confirm. */
export interface Active {
  /** Looks at the targets: is the fault there? That a call has succeeded is no proof. */
  seenOn(): Sighting | Promise<Sighting>;
  /** Undoes the fault. Minos calls it once, also if the fault was never seen. */
  heal(): unknown;
  /** Looks at the targets: is the fault gone? */
  seenOff(): Sighting | Promise<Sighting>;
}

/** A range of whole numbers with both ends, or a list of strings. The seed draws one value. */
type Field = { readonly min: number; readonly max: number } | readonly string[];
type Fields = Readonly<Record<string, Field>>;
type ValuesOf<F extends Fields> = { readonly [N in keyof F]: F[N] extends readonly (infer Choice)[] ? Choice : number };

export interface OwnFault<F extends Fields> {
  /** Its name in `--nemesis`, plans and reports: lower-case letters, digits and "-". */
  readonly kind: string;
  readonly fields?: F;
  /** Whom a drawn fault targets in its group (docs/faults.md). Default: one member. */
  readonly target?: (typeof groupTargetNames)[number];
  /** Starts the fault at the targets, which are running. */
  start(cluster: Cluster, targets: readonly NodeName[], fields: ValuesOf<F>): Active | Promise<Active>;
}

const reserved = ["kind", "target", "links", "scope", "shape", "composition", "weight", ...Object.keys(timed)];
const fieldName = v.pipe(v.string(), v.notValues(reserved, "Minos uses this name; choose another"));
const range = v.pipe(
  object({ min: whole(0), max: whole(0, 2 ** 32 - 1) }),
  v.check(({ min, max }) => min <= max, "min is above max"),
);
const choices = v.pipe(listOf(v.string(), 100), v.nonEmpty("expected at least one string"));
const aFunction = v.function("expected a function");
const ownSchema = object({
  kind: v.pipe(
    v.string("expected a name"),
    v.regex(/^[a-z][a-z0-9-]*$/, 'expected lower-case letters, digits and "-"'),
  ),
  fields: v.optional(v.record(fieldName, v.union([range, choices], "expected { min, max }, or a list of strings"))),
  target: v.optional(oneOf(groupTargetNames)),
  start: aFunction,
});
const activeSchema = v.object(
  { seenOn: aFunction, heal: aFunction, seenOff: aFunction },
  "expected { seenOn, heal, seenOff }",
);

/**
 * Defines a kind of fault, for `faults(…)`, `schedule(…)` or a system's `faults`. The verdict is
 * unknown unless each such fault is seen on, healed and seen off. `start`, `heal` and each of the two
 * confirmations have ten seconds. Throws an Error that names a wrong part of the definition.
 */
export function defineFault<const F extends Fields>(own: OwnFault<F>): FaultDefinition {
  const { kind, fields = {}, target: by } = read(ownSchema, own, "defineFault(…)");
  const mapped = <T>(of: (field: Field, name: string) => T): Record<string, T> =>
    Object.fromEntries(Object.entries(fields).map(([name, field]) => [name, of(field, name)]));
  const schemas: object = mapped((field) => ("min" in field ? whole(field.min, field.max) : oneOf(field)));
  // The schema has checked the values against the fields.
  const valuesOf = (fault: JsonValue) => mapped((_, name) => fieldOf(fault, name) as string | number);
  return defineKind(kind, {
    fields: { ...schemas },
    description: "A fault of your own.",
    confirmedOn: "`seenOn` says so",
    confirmedOff: "`seenOff` says so",
    title: (fault) => [kind, ...Object.entries(valuesOf(fault)).map((pair) => pair.join(" "))].join(", "),
    needs: [],
    plan: planOnNodes((nodes, fault) => ownAction((cluster) => own.start(cluster, nodes, valuesOf(fault) as never))),
    draw: ({ group, members, random, between }) => ({
      target: by === undefined ? { by: "name", nodes: [random.pick(members)] } : { by, group },
      ...mapped((field) => ("min" in field ? between(field.min, field.max) : random.pick(field))),
    }),
  });
}

function ownAction(start: (cluster: Cluster) => Active | Promise<Active>): Action {
  let started: Promise<Active> | undefined;
  /** Null unless the latest call has succeeded. What is seen after a failed call confirms nothing. */
  let called: { readonly active: Active; readonly control: NodeControl } | null = null;
  async function probe(name: "seenOn" | "seenOff"): Promise<Observation> {
    if (called === null) return { ...notYet(), isFinal: true };
    const { active, control } = called;
    const seen = control.callWithTimeout(name, async () => observationOf(name, await active[name]()));
    return seen.catch((error: unknown) => notYet({ missing: messageOf(error) }));
  }
  const watch = (name: Parameters<typeof probe>[0]): Confirmation => ({
    probes: () => ({ own: () => probe(name) }),
    evaluate: ({ own }) => own ?? notYet(),
  });
  return {
    async begin(cluster, control) {
      const active = await control.callWithTimeout("start", () => (started = Promise.resolve(start(cluster))));
      read(activeSchema, active, "the result of start");
      called = { active, control };
    },
    async end(_, control) {
      called = null;
      const active = await control.callWithTimeout("heal", async () => {
        // A start that came too late must be healed all the same.
        const given = await started?.catch(() => undefined);
        if (typeof given?.heal !== "function") throw new Error("start gave nothing to heal");
        await given.heal();
        return given;
      });
      called = { active, control };
    },
    // Its own limits name the call that hangs, so they must come first.
    hasSteps: true,
    outlastsFinalHeal: () => true,
    confirmOn: () => watch("seenOn"),
    confirmOff: () => watch("seenOff"),
  };
}

function observationOf(name: string, seen: Sighting | undefined): Observation {
  if (seen === true) return { confirmed: true, evidence: noted(`${name} gave true`) };
  if (seen === false) return notYet({ missing: `${name} gave false` });
  if (typeof seen?.confirmed !== "boolean")
    throw new Error(`expected true, false or { confirmed, evidence }, got ${JSON.stringify(seen)}`);
  // The history must be able to hold it.
  const asJson = JSON.parse(JSON.stringify(seen.evidence ?? null)) as JsonValue;
  if (seen.confirmed) return { confirmed: true, evidence: { extra: { seen: asJson } } };
  return notYet({ missing: typeof asJson === "string" ? asJson : JSON.stringify(asJson) });
}
