// The record of a connection that a firewall has refused, the words for it, and what it means for a verdict.
import { composeResults, defineCause, resultOf, listsOf, type Checker } from "../../../checker/index.js";
import type { UnknownEnd } from "../../../cluster/index.js";
import { defineEvent, isInteger, isString, object, oneOf, optional, orNull } from "../../../history/index.js";
import { describeHost } from "./allowed-hosts.js";

export type RefusedConnection = {
  /** The node that has tried to connect, or the name of a service or pod that is no node. */
  readonly from: string;
  /** The name of the destination, or its address if it has no known name. */
  readonly host: string;
  readonly address: string;
  /** Null if the port is not known, as for a Service of Kubernetes that states none. */
  readonly port: number | null;
  readonly protocol: "tcp" | "udp";
  /** The value of `--allow` that would let the connection through. */
  readonly consent: string;
  /** The entry of `x-minos.outside` with which Minos would answer in that host's place, if there is one. */
  readonly outside?: string | undefined;
};

export const refusedConnection = defineEvent<RefusedConnection>({
  what: "refused-connection",
  detail: object<RefusedConnection>({
    from: isString,
    host: isString,
    address: isString,
    port: orNull(isInteger),
    protocol: oneOf(["tcp", "udp"]),
    consent: isString,
    outside: optional(isString),
  }),
  mark: () => "problem",
});

export const connectionRefused = defineCause("connection-refused", {
  owner: "setup",
  code: "infrastructure",
  meaning: "A node ended because Minos had kept it from reaching a host outside the run.",
  advice:
    "add that host's service to the compose file or the manifests, or let the test use it with `--allow host:NAME:PORT`",
  comesBefore: "cut-short",
});

const maxNamed = 20;
const furtherRefusals = `Minos refused connections to more than ${maxNamed} destinations in one run, and its history.jsonl names them all`;

/** For example "Minos refused a connection from web-1 to db.example.com:5432 (TCP, at 192.0.2.7)". */
export function describeRefusal(refused: RefusedConnection): string {
  const { from, host, address, protocol } = refused;
  const details = [protocol.toUpperCase(), ...(host === address ? [] : [`at ${address}`])];
  return `Minos refused a connection from ${from} to ${describeHost(refused)} (${details.join(", ")})`;
}

export const describeRefusalWithConsent = (refused: RefusedConnection): string =>
  [describeRefusal(refused), ...adviceOnPlaying([refused]), `--allow ${refused.consent} would let it through`].join(
    "; ",
  );

export function adviceOnPlaying(refusals: readonly Pick<RefusedConnection, "outside">[]): readonly string[] {
  const entries = [...new Set(refusals.flatMap(({ outside }) => outside ?? []))].toSorted().slice(0, maxNamed);
  const line = `outside: [${entries.map((entry) => `"${entry}"`).join(", ")}]`;
  return entries.length === 0 ? [] : [`to let Minos answer in a provider's place, add ${line} to x-minos`];
}

/** A brief clause for all refusals of a run. It names no caller, so that it is the same in each run of a hunt. */
export function describeRefusals(refusals: readonly RefusedConnection[]): string {
  const destinations = [...new Set(refusals.map(describeHost))].toSorted();
  const more = destinations.length > maxNamed ? ` and ${destinations.length - maxNamed} more` : "";
  return `Minos refused connections to ${destinations.slice(0, maxNamed).join(", ")}${more} outside the run`;
}

export function adviceOnRefusals(refusals: readonly RefusedConnection[]): string {
  const consents = [...new Set(refusals.map(({ consent }) => consent))].toSorted().slice(0, maxNamed);
  const line = `allow: [${consents.map((consent) => `"${consent}"`).join(", ")}]`;
  const onAllowing = `to let the test really make them, add ${line} to x-minos, or give --allow ${consents.join(",")}`;
  return [...adviceOnPlaying(refusals), onAllowing].join("; ");
}

/** The refusal whose destination this part of a log names, if any. A longer name that contains it does not count. */
export function refusalNamedIn(text: string, refusals: readonly RefusedConnection[]): RefusedConnection | undefined {
  const isNamed = (host: string) => new RegExp(`(?<![\\w.-])${RegExp.escape(host)}(?![\\w-])`, "i").test(text);
  return refusals.find(({ host, address }) => isNamed(host) || isNamed(address));
}

/** Explains the end of a node whose last message names a place that it was kept from. Returns null for another message. */
export function endByRefusal(message: string, refusals: readonly RefusedConnection[]): UnknownEnd | null {
  const refused = refusalNamedIn(message, refusals);
  return refused === undefined ? null : { cause: connectionRefused.name, why: describeRefusal(refused) };
}

/**
 * Warns of the refused connections of a history, and adds nothing to the verdict on any other. Many programs call a place
 * that they do not need, such as a collector of metrics, so a refusal alone decides no verdict.
 */
export const refusalChecker: Checker = {
  name: "refused-connections",
  check(run) {
    const refusals = refusedConnection.in(listsOf(run).others).map(({ detail }) => detail);
    if (refusals.length === 0) return composeResults([]);

    // Each destination has a warning of its own, so that it reads the same in runs that have dialled other ones too.
    const byDestination = [...Map.groupBy(refusals, describeHost).values()];
    const warnings = byDestination
      .slice(0, maxNamed)
      .map((alike) => `${describeRefusals(alike)}; ${adviceOnRefusals(alike)}`);
    const more = byDestination.length > maxNamed ? [furtherRefusals] : [];
    return { ...resultOf(refusalChecker.name, []), warnings: [...warnings.toSorted(), ...more], warnsOfSetup: true };
  },
};
