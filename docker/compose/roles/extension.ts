// The fields of `x-minos` that mean the same in a compose file and among the manifests of Kubernetes.
import * as v from "valibot";
import { either, messageOf, parseDuration, UsageError } from "../../../common/index.js";
import type { System } from "../../../cluster/index.js";

export const namesField = v.optional(v.array(v.string("expected a name"), "expected a list of names, such as [a, b]"));
const duration = v.optional(v.string('expected a duration, such as "2s"'));
export const flagField = v.optional(v.boolean("expected true or false"));

export const sharedFields = {
  nodes: namesField,
  serve: namesField,
  exclude: namesField,
  may_exit: namesField,
  crash_patterns: v.optional(
    v.array(v.string("expected a text"), 'expected a list of regular expressions, such as ["^FATAL "]'),
  ),
  allow: namesField,
  election_timeout: duration,
  boot_timeout: duration,
  recovery_bound: duration,
  lease: duration,
  consistency: v.optional(v.string("expected a model, such as regular")),
  convergence: v.optional(v.picklist(["on", "off"], 'expected "on" or "off"')),
  needs_survivor: flagField,
  // `namesField.wrapped` is Valibot's way to get the schema of the list itself, which is not optional.
  tiers: v.optional(
    v.record(v.string(), namesField.wrapped, "expected the services of each tier, such as { db: [a, b] }"),
  ),
};
type SharedFields = v.InferOutput<v.ObjectSchema<typeof sharedFields, undefined>>;

/** The options that replace the lists of `x-minos`. */
export interface RoleChoice {
  /** The services that get faults. Default: Minos guesses them. */
  readonly targets?: readonly string[] | undefined;
  /** The services that get clients. Default: Minos guesses them. */
  readonly serve?: readonly string[] | undefined;
  /** The services that are left alone. */
  readonly exclude?: readonly string[] | undefined;
  /** What the run may use beyond its own containers. This list adds to that of `x-minos`. */
  readonly allow?: readonly string[] | undefined;
}

/** What `x-minos` says about how the system behaves. A setting that it lacks is undefined. */
export interface Promises {
  /** Lines of a log that mean a crash, beside the panics that Minos knows. */
  readonly crashPatterns: readonly RegExp[];
  readonly electionTimeoutMs: number | undefined;
  readonly bootTimeoutMs: number | undefined;
  readonly recoveryBoundMs: number | undefined;
  /** The consistency that the system promises, which becomes the default of a plan. */
  readonly promise: Pick<NonNullable<System["defaults"]>, "consistency" | "convergence">;
  /** `x-minos.lease`. See `SystemTiming.leaseMs`. */
  readonly leaseMs: number | undefined;
  /** `x-minos.needs_survivor`. See `System.needsSurvivor`. */
  readonly needsSurvivor: boolean | undefined;
}

const minDurationMs = 100;
const maxDurationMs = 600_000;

/** Checks `x-minos`, which may be absent. Throws a UsageError that names the wrong field. */
export function parseExtension<Schema extends v.GenericSchema>(
  schema: Schema,
  section: unknown,
  file: string,
  hint: string,
): v.InferOutput<Schema> {
  const parsed = v.safeParse(schema, section ?? {});
  if (parsed.success) return parsed.output;

  const [issue] = parsed.issues;
  const path = v.getDotPath(issue);
  const field = path === null ? "x-minos" : `x-minos.${path}`;
  throw new UsageError(`${file}: ${field}: ${issue.message}`, hint);
}

/** Parses the promises. Throws UsageError for a wrong value. */
export function promisesOf(extension: SharedFields, file: string): Promises {
  const originOf = (field: string): string => `${file}: x-minos.${field}`;
  const durationMsOf = (
    field: "election_timeout" | "boot_timeout" | "recovery_bound" | "lease",
  ): number | undefined => {
    const text = extension[field];
    if (text === undefined) return undefined;
    const ms = parseDuration(text, originOf(field));
    if (ms < minDurationMs || ms > maxDurationMs)
      throw new UsageError(`${originOf(field)}: expected a duration from 100ms to 10m`);
    return ms;
  };

  const { consistency, convergence, crash_patterns: patterns = [] } = extension;
  return {
    crashPatterns: patterns.map((text) => parsePattern(text, originOf("crash_patterns"))),
    electionTimeoutMs: durationMsOf("election_timeout"),
    bootTimeoutMs: durationMsOf("boot_timeout"),
    recoveryBoundMs: durationMsOf("recovery_bound"),
    leaseMs: durationMsOf("lease"),
    promise: { ...(consistency && { consistency }), ...(convergence && { convergence }) },
    needsSurvivor: extension.needs_survivor,
  };
}

function parsePattern(text: string, origin: string): RegExp {
  try {
    const pattern = new RegExp(text);
    if (pattern.test(""))
      throw new Error(`the pattern "${text}" matches even an empty line, so it would match every line of a log`);
    return pattern;
  } catch (error) {
    throw new UsageError(
      `${origin}: ${messageOf(error)}`,
      'write a regular expression of JavaScript, such as "^FATAL "',
    );
  }
}

/** Returns all that `x-minos.allow` and `--allow` name. Throws UsageError for a name that is not `known`. */
export function allowedBy<Name extends string>(
  extension: SharedFields,
  choice: RoleChoice,
  known: readonly Name[],
  file: string,
): readonly Name[] {
  const parse = (names: readonly string[] = [], origin: string): readonly Name[] =>
    names.map((name) => {
      const found = known.find((candidate) => candidate === name);
      if (found === undefined) throw new UsageError(`${origin}: unknown value "${name}"; use ${either(known)}`);
      return found;
    });
  return [...parse(extension.allow, `${file}: x-minos.allow`), ...parse(choice.allow, "--allow")];
}

/**
 * Returns the stated nodes without those that `--exclude` takes away, or undefined if Minos must guess them.
 * If a node is also excluded, an option wins over the file. Two options, or two lists of the file, are a UsageError.
 */
export function targetsAmong<Name extends string>(
  stated: readonly Name[] | undefined,
  excluded: readonly Name[],
  choice: RoleChoice,
  file: string,
): readonly Name[] | undefined {
  const isOverruled = (choice.targets === undefined) !== (choice.exclude === undefined);
  const contradicted = stated?.find((name) => excluded.includes(name));
  if (contradicted !== undefined && !isOverruled)
    throw new UsageError(
      `${file}: ${contradicted} is listed to get faults, but it is also excluded`,
      "take it out of one list",
    );
  return stated?.filter((name) => choice.exclude === undefined || !excluded.includes(name));
}
