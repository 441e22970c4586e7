// Reads the consent `host:NAME[:PORT]`, which lets the containers or pods of a run reach one host outside it.
import { BlockList, isIP } from "node:net";
import { UsageError } from "../../../common/index.js";

/** A host outside the run that the user lets it reach. */
export interface AllowedHost {
  /** A name, an address, or a range such as `10.1.0.0/16`. */
  readonly host: string;
  /** Null stands for all ports. */
  readonly port: number | null;
}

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

/** The value of `--allow` that lets a run reach this host. */
export const consentFor = (host: AllowedHost): string => `${prefix}${describeHost(host)}`;

/** Whether a consent covers a host that the files mention. They often state the port elsewhere, or not at all. */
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

/** The form of the consent, as an error lists it among the known values. */
export const hostConsentForm = `${prefix}NAME[:PORT]`;

export const isHostConsent = (value: string): boolean => value.startsWith(prefix);

interface Consents {
  readonly allow?: readonly string[] | undefined;
}

/** Returns the hosts that `x-minos.allow` and `--allow` name. Throws UsageError for a consent that names no host. */
export function allowedHostsOf(stated: Consents, chosen: Consents, file: string): readonly AllowedHost[] {
  const hostsOf = ({ allow = [] }: Consents, origin: string) =>
    allow.filter(isHostConsent).map((value) => parseHost(value, origin));
  return [...hostsOf(stated, `${file}: x-minos.allow`), ...hostsOf(chosen, "--allow")];
}
