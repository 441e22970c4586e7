// Reads the consents of a run. Most are plain names. The consent `host:NAME[:PORT]` lets the pods reach one further host.
import { BlockList, isIP } from "node:net";
import { allowedBy, type RoleChoice } from "../../../docker/compose/index.js";
import { UsageError } from "../../../common/index.js";
import type { Extension } from "./extension.js";
import { consents, type AllowedHost, type Consent, type Installation } from "./types.js";

const prefix = "host:";
const maxPort = 65_535;

/** An IPv6 address stands in brackets, as in a URL, because its colons would otherwise look like that of a port. */
const hostAndPort = /^(?:\[(?<inBrackets>[^\]]*:[^\]]*)\]|(?<plain>[^:]+))(?::(?<port>\d+))?$/;
/** The last label has a letter, so that a mistyped address is not taken for a name. */
const dnsName = /^(?:[\w-]+\.)*[\w-]*[a-z][\w-]*\.?$/i;

/** The version of IP of an address, or of a range such as `10.1.0.0/16`. Returns 0 for anything else. */
export function ipVersionOf(host: string): number {
  const [, address = "", length = "0"] = /^([^/%]+)(?:\/(\d+))?$/.exec(host) ?? [];
  const version = isIP(address);
  return Number(length) <= (version === 4 ? 32 : 128) ? version : 0;
}

/** A host with its port, such as `db.example.com:5432` or `[fd00::1]:80`. */
export function describeHost({ host, port }: AllowedHost): string {
  const name = host.includes(":") ? `[${host}]` : host;
  return port === null ? name : `${name}:${port}`;
}

/** The value of `--allow` that lets the pods reach this host. */
export const consentFor = (host: AllowedHost): string => `${prefix}${describeHost(host)}`;

/** Whether a consent covers a host that the manifests mention. They often state the port elsewhere, or not at all. */
export function covers(consent: AllowedHost, { host, port }: AllowedHost): boolean {
  if (consent.port !== null && port !== null && consent.port !== port) return false;
  if (ipVersionOf(consent.host) !== 4 || isIP(host) !== 4) return consent.host === host;

  const [address = "", length = "32"] = consent.host.split("/");
  const range = new BlockList();
  range.addSubnet(address, Number(length));
  return range.check(host);
}

function parseHost(consent: string, origin: string): AllowedHost {
  const { inBrackets, plain, port } = hostAndPort.exec(consent.slice(prefix.length))?.groups ?? {};
  const host = inBrackets ?? plain ?? "";

  const isHost = dnsName.test(host) || ipVersionOf(host) !== 0;
  const isPort = port === undefined || (Number(port) >= 1 && Number(port) <= maxPort);
  if (isHost && isPort) return { host: host.toLowerCase(), port: port === undefined ? null : Number(port) };

  throw new UsageError(
    `${origin}: "${consent}" names no host`,
    "write a name, an address or a range, with or without a port: host:db.example.com:5432, host:10.1.0.0/16 or host:[fd00::1]:80",
  );
}

const isForUnknown = (value: string): value is Consent => /^(?:kind|annotation):[\w./-]+$/.test(value);

/** Returns all that `x-minos.allow` and `--allow` name. Throws UsageError for a value that is no consent. */
export function consentsOf(
  extension: Extension,
  choice: RoleChoice,
  file: string,
): Pick<Installation, "allowed" | "allowedHosts"> {
  const plainNames = (values: readonly string[] = []) =>
    values.filter((value) => !value.startsWith(prefix) && !isForUnknown(value));
  const hosts = (origin: string, values: readonly string[] = []) =>
    values.filter((value) => value.startsWith(prefix)).map((value) => parseHost(value, origin));

  const stated = { ...extension, allow: plainNames(extension.allow) };
  // These forms are listed only so that the error for an unknown value shows them.
  const forms = [`${prefix}NAME[:PORT]`, "kind:KIND", "annotation:NAME"];
  const names = allowedBy(stated, { allow: plainNames(choice.allow) }, [...consents, ...forms], file);
  const forUnknown = [...(extension.allow ?? []), ...(choice.allow ?? [])].filter(isForUnknown);
  return {
    allowed: [...names.flatMap((name) => consents.filter((consent) => consent === name)), ...forUnknown],
    allowedHosts: [...hosts(`${file}: x-minos.allow`, extension.allow), ...hosts("--allow", choice.allow)],
  };
}
