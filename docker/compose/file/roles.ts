// Which services get faults, which get clients, and which are left alone: `x-minos`, and the options
// that replace its lists.
import * as v from "valibot";
import { either, messageOf, unknownName, UsageError, parseDuration } from "../../../common/index.js";
import { nodeName, nodeNamePattern, type NodeName, type System } from "../../../cluster/index.js";
import { guessRoles, type Observations } from "./guess.js";
import { jobsOf, replicasOf, withSingleContainers, type Model } from "./model.js";
import { allowances, type Allowance } from "./safety.js";

/** These replace the lists of `x-minos`. A name is that of a service, or of one of its replicas. */
export interface ServiceChoice {
  /** The services that get faults. Default: Minos guesses them (docs/compose.md). */
  readonly targets?: readonly string[] | undefined;
  /** The services that get clients. Default: Minos guesses them. */
  readonly serve?: readonly string[] | undefined;
  /** The services that are left alone. */
  readonly exclude?: readonly string[] | undefined;
  /** Which resources of this machine the file may use (docs/compose.md). It adds to the list of `x-minos`. */
  readonly allow?: readonly string[] | undefined;
  /** The active profiles. Default: those of `COMPOSE_PROFILES`. */
  readonly profiles?: readonly string[] | undefined;
}

export interface Roles {
  readonly nodes: readonly NodeName[];
  readonly servers: readonly NodeName[];
  /** Why each container has its role. */
  readonly reasons: ReadonlyMap<string, string>;
  /** The service in whose container the clients run; null for this machine. */
  readonly client: NodeName | null;
  /** Nodes that end by design when something fails. Minos starts them again. */
  readonly mayExit: readonly NodeName[];
  /** Lines of a log that mean a crash, beside the panics that Minos knows. */
  readonly crashPatterns: readonly RegExp[];
  readonly allowed: readonly Allowance[];
  readonly electionTimeoutMs: number | undefined;
  readonly bootTimeoutMs: number | undefined;
  readonly recoveryBoundMs: number | undefined;
  /** What the system promises, as defaults of a plan. */
  readonly promise: Pick<NonNullable<System["defaults"]>, "consistency" | "convergence">;
  readonly leaseMs: number | undefined;
  readonly clockTolerance: System["clockTolerance"];
  readonly claimsDurability: boolean | undefined;
  readonly needsSurvivor: boolean | undefined;
  readonly dataFiles: readonly string[] | undefined;
  /** The tier of each container that `x-minos.tiers` lists. `servicesOf` guesses the others. */
  readonly tiers: Readonly<Record<string, string>>;
  /** Variables of the file, each with the values that a seed draws from. */
  readonly thresholds: NonNullable<System["thresholds"]>;
}

const names = v.optional(v.array(v.string("expected a name"), "expected a list of names, such as [a, b]"));
const duration = v.optional(v.string('expected a duration, such as "2s"'));
const flag = v.optional(v.boolean("expected true or false"));
const notShare = "expected a share from 0 to 0.9, such as 0.1";
const notWhole = "expected a list of whole numbers, such as [10, 100]";
const whole = v.pipe(v.number(notWhole), v.integer(notWhole), v.minValue(0, notWhole), v.maxValue(1e12 - 1, notWhole));
const entries = {
  nodes: names,
  serve: names,
  exclude: names,
  client: v.optional(v.string("expected the name of a service")),
  may_exit: names,
  crash_patterns: v.optional(
    v.array(v.string("expected a text"), 'expected a list of regular expressions, such as ["^FATAL "]'),
  ),
  allow: names,
  election_timeout: duration,
  boot_timeout: duration,
  recovery_bound: duration,
  lease: duration,
  clock_offset: v.optional(v.string('expected "any", or a duration such as "250ms"')),
  clock_drift: v.optional(v.pipe(v.number(notShare), v.minValue(0, notShare), v.maxValue(0.9, notShare))),
  consistency: v.optional(v.string("expected a model, such as regular")),
  convergence: v.optional(v.picklist(["on", "off"], 'expected "on" or "off"')),
  claims_durability: flag,
  needs_survivor: flag,
  data_files: names,
  tiers: v.optional(v.record(v.string(), names.wrapped, "expected the services of each tier, such as { db: [a, b] }")),
  thresholds: v.optional(v.record(v.string(), v.tupleWithRest([whole], whole, notWhole), "expected { NAME: [1, 9] }")),
};
const schema = v.strictObject(entries, `expected only the fields ${Object.keys(entries).join(", ")}`);
const hint = "see docs/compose.md";

/** Reads `x-minos`. Throws UsageError that names the field. */
export function extensionOf(model: Model, file: string): v.InferOutput<typeof schema> {
  const read = v.safeParse(schema, model["x-minos"] ?? {});
  if (read.success) return read.output;
  const [issue] = read.issues;
  throw new UsageError(`${file}: ${["x-minos", v.getDotPath(issue) ?? []].flat().join(".")}: ${issue.message}`, hint);
}

/** The services that a profile keeps out, each with the advice that starts it. */
type Inactive = Readonly<Record<string, string>>;
/** What a boot has shown improves the guess. */
type Choice = ServiceChoice & { readonly seen?: Observations };

/** Throws UsageError for an unknown service, or roles that contradict each other. */
export function rolesOf(model: Model, file: string, choice: Choice, inactive: Inactive = {}): Roles {
  const own = extensionOf(model, file);
  const replicas = new Map(Object.entries(model.services).map(([name, service]) => [name, replicasOf(name, service)]));
  const all = [...replicas.values()].flat();
  const twice = all.find((name, index) => all.indexOf(name) !== index);
  if (twice !== undefined)
    throw new UsageError(`${file}: ${twice} names both a service and a replica`, "rename the service");
  const odd = all.find((name) => !new RegExp(`^${nodeNamePattern}$`).test(name));
  if (odd !== undefined)
    throw new UsageError(
      `${file}: Minos cannot use the name ${odd}`,
      "rename the service: begin with a letter or a digit, and use at most 63 characters",
    );
  const resolve = (list: readonly string[] | undefined, place: string): readonly NodeName[] | undefined =>
    list?.flatMap((name) => {
      const found = replicas.get(name) ?? (all.includes(name) ? [name] : undefined);
      if (Object.hasOwn(inactive, name))
        throw new UsageError(`${place}: ${name} has a profile that is not active`, inactive[name]);
      if (found === undefined) throw unknownName("service", name, replicas.keys(), `${place}: `);
      return found.map(nodeName);
    });
  const lists = { ...own, exclude: own.exclude?.filter((name) => !Object.hasOwn(inactive, name)) };
  const listOf = (option: "targets" | "serve" | "exclude", field: "nodes" | "serve" | "exclude") =>
    resolve(choice[option], `--${option}`) ?? resolve(lists[field], `${file}: x-minos.${field}`);
  const [client = null, ...more] =
    resolve(own.client === undefined ? [] : [own.client], `${file}: x-minos.client`) ?? [];
  if (more.length > 0) throw new UsageError(`${file}: x-minos.client: ${own.client} has several replicas`, hint);
  const excluded = listOf("exclude", "exclude") ?? [];
  const listed = listOf("targets", "nodes");
  const alone = new Set([...excluded, client, ...(resolve(jobsOf(model), file) ?? [])]);
  // An option overrules the file. Two lists of the same rank must agree.
  const isOverruled = (choice.targets === undefined) !== (choice.exclude === undefined);
  const both = listed?.find((name) => name === client || (!isOverruled && excluded.includes(name)));
  if (both !== undefined) throw new UsageError(`${file}: ${both} cannot both get faults and be left alone`, hint);
  const targets = listed?.filter((name) => choice.exclude === undefined || !excluded.includes(name));
  const open = targets ?? all.map(nodeName).filter((name) => !alone.has(name));
  const served = listOf("serve", "serve");
  const guess = guessRoles(withSingleContainers(model), open, choice.seen ?? {}, served);
  const nodes = [...new Set(targets ?? guess.nodes)].map(nodeName);
  const servers = [...new Set(guess.servers)].map(nodeName);
  const reasonOf = (name: NodeName): string => {
    if (name === client) return "runs the client";
    if (alone.has(name) && !nodes.includes(name) && !excluded.includes(name)) return "awaited as a job";
    return (served && targets ? undefined : guess.reasons.get(name)) ?? "as x-minos or an option says";
  };
  const [advice = hint] = Object.values(inactive);
  if (nodes.length === 0 || servers.length === 0)
    throw new UsageError(`${file}: no service gets ${nodes.length === 0 ? "faults" : "clients"}`, advice);
  // Its clients would dial this machine, where the user's own project may listen.
  const hidden = servers.find((name) => client === null && model.services[name]?.network_mode === "none");
  if (hidden !== undefined)
    throw new UsageError(`${file}: no client can reach ${hidden}, which has no network`, "name others with --serve");
  const { clock_offset: offset, clock_drift: drift } = own;
  const parseOffset = (text: string) =>
    text === "any" ? Infinity : parseDuration(text, `${file}: x-minos.clock_offset`);
  const offsetMs = offset === undefined ? undefined : parseOffset(offset);
  const msOf = (field: "election_timeout" | "boot_timeout" | "recovery_bound" | "lease"): number | undefined => {
    const ms = own[field] === undefined ? undefined : parseDuration(own[field], `${file}: x-minos.${field}`);
    if (ms !== undefined && (ms < 100 || ms > 600_000))
      throw new UsageError(`${file}: x-minos.${field}: expected a duration from 100ms to 10m`);
    return ms;
  };
  const tiers = Object.entries(own.tiers ?? {}).flatMap(([tier, members]) =>
    (resolve(members, `${file}: x-minos.tiers.${tier}`) ?? []).map((name) => [name, tier] as const),
  );
  return {
    nodes,
    servers,
    reasons: new Map(all.map((name) => [name, reasonOf(nodeName(name))])),
    client,
    mayExit: resolve(own.may_exit, `${file}: x-minos.may_exit`) ?? [],
    crashPatterns: (own.crash_patterns ?? []).map((text) => patternOf(text, `${file}: x-minos.crash_patterns`)),
    allowed: [...allowedBy(own.allow, `${file}: x-minos.allow`), ...allowedBy(choice.allow, "--allow")],
    electionTimeoutMs: msOf("election_timeout"),
    bootTimeoutMs: msOf("boot_timeout"),
    recoveryBoundMs: msOf("recovery_bound"),
    leaseMs: msOf("lease"),
    clockTolerance: (offset ?? drift) === undefined ? undefined : { offsetMs, drift },
    promise: {
      ...(own.consistency && { consistency: own.consistency }),
      ...(own.convergence && { convergence: own.convergence }),
    },
    claimsDurability: own.claims_durability,
    needsSurvivor: own.needs_survivor,
    dataFiles: own.data_files,
    tiers: Object.fromEntries(tiers),
    thresholds: own.thresholds ?? {},
  };
}

/** A table of the roles. Services with the same role for the same reason share a line. */
export function describeRoles({ nodes, servers, reasons }: Roles): readonly string[] {
  const labels = ["faults and clients", "clients only", "faults only", "left alone"];
  const lacks = (list: readonly string[], name: string): number => Number(!list.includes(name));
  return labels.flatMap((label, at) => {
    const own = [...reasons].filter(([name]) => lacks(nodes, name) + 2 * lacks(servers, name) === at);
    const namesWith = (reason: string) => own.flatMap(([name, why]) => (why === reason ? name : [])).join(", ");
    return [...new Set(own.map(([, why]) => why))].map((why) => `${label.padEnd(18)}  ${namesWith(why)} (${why})`);
  });
}

function patternOf(text: string, place: string): RegExp {
  try {
    // Compose prints each `$` doubled.
    const pattern = new RegExp(text.replaceAll("$$", "$"));
    if (pattern.test("")) throw new Error(`"${text}" matches even an empty line`);
    return pattern;
  } catch (error) {
    throw new UsageError(
      `${place}: ${messageOf(error)}`,
      'write a regular expression of JavaScript, such as "^FATAL "',
    );
  }
}

const allowedBy = (names: readonly string[] = [], place: string): readonly Allowance[] =>
  names.map((name) => {
    const known = allowances.find((one) => one === name);
    if (known === undefined) throw new UsageError(`${place}: unknown value "${name}"; use ${either(allowances)}`);
    return known;
  });
