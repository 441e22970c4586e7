// Refuses a compose file that could harm this machine. isolate.ts gives a run its own files, volumes and networks, but
// nothing can stand in for the Docker socket, a device or the host's network. The user must allow each such use.
// fields.ts has the rule for each field, and this file walks through a project with those rules.
import { UsageError } from "../../../common/index.js";
import { containerFields, sectionFields, topLevelFields } from "./fields.js";
import type { Allowance, Objection, Rule, Section, Table } from "./fields.js";
import type { Model, Resource } from "./model.js";

export { allowances, type Allowance } from "./fields.js";

/** An objection to a field, whose `place` is a path such as `db.build.privileged`. An unknown field has no value. */
interface Finding extends Partial<Objection> {
  readonly place: string;
}

const isMap = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null;

function findingsInFields(fields: unknown, table: Table, prefix: string, model: Model): readonly Finding[] {
  // Compose prints some fields that are not set as null, and passes extensions on without reading them.
  const stated = Object.entries(isMap(fields) ? fields : {}).filter(
    ([field, value]) => value !== null && value !== undefined && !field.startsWith("x-"),
  );

  return stated.flatMap(([field, value]) => {
    const place = `${prefix}${field}`;
    const rule = Object.hasOwn(table, field) ? table[field] : undefined;
    if (rule === undefined) return [{ place }];
    return [value].flat().flatMap((item) => findingsInValue(item, rule, place, model));
  });
}

function findingsInValue(value: unknown, rule: Rule, place: string, model: Model): readonly Finding[] {
  if (typeof rule === "string") return [];

  const { check, fields, entries, names } = rule;
  const findings: Finding[] = (check?.(value, model) ?? []).map((objection) => ({ ...objection, place }));
  if (fields !== undefined) findings.push(...findingsInFields(value, fields, `${place}.`, model));
  if (!isMap(value)) return findings;

  if (entries !== undefined)
    for (const [key, entry] of Object.entries(value))
      findings.push(...findingsInFields(entry, entries, `${place}.${key}.`, model));

  // A map refers to a section by its keys, and an item of a list by its `source`.
  const keys = entries === undefined ? [String(value["source"])] : Object.keys(value);
  if (names !== undefined) findings.push(...keys.flatMap((key) => findingsInSection(names, key, model)));
  return findings;
}

const findingsInSection = (section: Section, key: string, model: Model): readonly Finding[] =>
  findingsInFields(model[section]?.[key], sectionFields[section], `${section}.${key}.`, model);

/** How the user can do without each consent. */
const alternatives: Readonly<Partial<Record<Allowance, string>>> = {
  "sockets-and-devices": "take the socket or device away in compose.minos.yml (:ro does not protect it)",
  "external-volumes": "use a plain named volume",
  "external-networks": "use a network of the file",
  "host-network": "use a network of the file",
};
const removalAdvice = "take the field away with `!reset null` in compose.minos.yml";
const profileAdvice = "give the service a profile so that it does not start";

const distinct = <T>(items: readonly T[]): readonly T[] => [...new Set(items)];
const describe = (findings: readonly Finding[]): string =>
  distinct(findings.map(({ place, value }) => (value === undefined ? place : `${place}: ${value}`))).join("; ");

/**
 * Throws UsageError that lists each field with which a container could reach beyond the run without a consent, or which
 * Minos does not know. `model` has a service for each container (containers.ts).
 */
export function assertSafe(model: Model, file: string, allowed: readonly Allowance[]): void {
  const findings = [
    ...findingsInFields(model, topLevelFields, "", model),
    ...Object.entries(model.services).flatMap(([name, service]) =>
      findingsInFields(service, containerFields, `${name}.`, model),
    ),
  ];

  const unknown = findings.filter(({ needs }) => needs === undefined);
  if (unknown.length > 0)
    throw new UsageError(
      `${file} has fields of which Minos does not know whether they are harmless: ${describe(unknown)}`,
      `${removalAdvice}, or ${profileAdvice}`,
    );

  // The options of a provider may hold credentials, so only its place is shown.
  const forbidden = findings.filter(({ needs }) => needs === null).map(({ place }) => ({ place }));
  if (forbidden.length > 0)
    throw new UsageError(
      `${file} creates something outside of Docker, where Minos could not remove it after the run: ${describe(forbidden)}`,
      `give the service an image instead, or ${profileAdvice}`,
    );

  const risks = findings.filter(({ needs }) => !allowed.some((consent) => consent === needs));
  if (risks.length === 0) return;

  const missing = distinct(risks.flatMap(({ needs }) => needs ?? []));
  const advice = distinct(missing.map((consent) => alternatives[consent] ?? removalAdvice));
  throw new UsageError(
    `${file} uses resources of this machine that a run could damage: ${describe(risks)}`,
    `${[...advice, profileAdvice].join(", or ")}; or accept the risk with --allow ${missing.join(",")}`,
  );
}

/** Whether two copies of a project stay apart. They would share all that the user has allowed, and a fixed subnet. */
export function sharesNothing({ networks = {} }: Model, allowed: readonly Allowance[]): boolean {
  const fixedRanges = Object.values(networks).flatMap((network) => network?.ipam?.config ?? []);
  return allowed.length === 0 && fixedRanges.length === 0;
}

/** Whether a volume has its data outside the project: it is external, has another driver, or mounts a device. */
export function isExternalVolume({ external, driver = "local", driver_opts: options = {} }: Resource): boolean {
  const mountsDevice = Object.keys(options).length > 0 && options["type"] !== "tmpfs";
  return external === true || driver !== "local" || mountsDevice;
}
