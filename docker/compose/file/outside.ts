// Reads `x-minos.outside`, the list of the addresses at which an application calls its providers.
//
//   outside: [wiremock, "https://api.stripe.com", "smtp://mail.example.com:587"]
//
// The name of a service stands for a mock, in front of which Minos records and disturbs the calls. A URL names a host
// that the file lacks, and that Minos plays by itself. ../outside-redirects.ts leads the calls to Minos.
import { isIP } from "node:net";
import { UsageError } from "../../../common/index.js";
import type { Entrance } from "../../../extensions/applications/outside-service/entrance.js";
import type { NodeName } from "../../../cluster/index.js";
import type { Model } from "./model.js";

/** A host that Minos plays. */
export interface PlayedHost {
  readonly hostname: string;
  /** The IP address to which the containers resolve that name. Nothing has it, and its connections are redirected. */
  readonly host: string;
  readonly port: number;
  readonly protocol: NonNullable<Entrance["protocol"]>;
  readonly tls?: Entrance["tls"];
}

export interface Outside {
  readonly mocks: readonly NodeName[];
  readonly played: readonly PlayedHost[];
}

const hint = "see docs/applications.md#the-outside-service";
/** What each scheme means. Its port is the default. */
const schemes = new Map<string, Pick<PlayedHost, "protocol" | "port" | "tls">>([
  ["http:", { protocol: "http", port: 80 }],
  ["https:", { protocol: "http", port: 443, tls: "implicit" }],
  ["smtp:", { protocol: "smtp", port: 25, tls: "starttls" }],
  ["smtps:", { protocol: "smtp", port: 465, tls: "implicit" }],
]);
/** Mail is also submitted at these ports, with STARTTLS. */
const submissionPorts = [587, 2525];

/** `protocol` is that of a URL, such as "https:". */
export const defaultPortOf = (protocol: string): number | null => schemes.get(protocol)?.port ?? null;

/** The entry that lets Minos play a host at a well-known port. Returns undefined for any other port, and for an address. */
export function entryFor(host: string, port: number | null): string | undefined {
  if (!host.includes(".") || isIP(host) !== 0) return undefined;
  if (port !== null && submissionPorts.includes(port)) return `smtp://${host}:${port}`;

  const [scheme] = schemes.entries().find(([, meaning]) => meaning.port === port) ?? [];
  return scheme && `${scheme}//${host}`;
}

/** `containersOf` expands names of services, and `origin` is what an error names. Throws UsageError for a wrong entry. */
export function outsideOf(
  entries: readonly string[],
  { services }: Model,
  origin: string,
  containersOf: (names: readonly string[]) => readonly NodeName[],
): Outside {
  // A host without its scheme is a wrong URL, and no misspelt service. The name of a replica ends with its number.
  const isService = (entry: string): boolean =>
    [entry, entry.replace(/-\d+$/, "")].some((name) => Object.hasOwn(services, name));
  const isUrl = (entry: string): boolean => /[.:]/.test(entry) && !isService(entry);

  const names = entries.filter((entry) => !isUrl(entry));
  const withoutAddress = names.find((name) => services[name]?.network_mode !== undefined);
  if (withoutAddress !== undefined)
    throw new UsageError(
      `${origin}: ${withoutAddress} has a network_mode, but a mock needs an address of its own`,
      hint,
    );

  const urls = entries.filter(isUrl).map((entry) => {
    const url = URL.canParse(entry) ? new URL(entry) : null;
    const scheme = schemes.get(url?.protocol ?? "");
    if (url === null || scheme === undefined || !/^[\w-]+(?:\.[\w-]+)*$/.test(url.hostname))
      throw new UsageError(
        `${origin}: ${entry} is neither a service, nor a URL of one host with https://, http://, smtp:// or smtps://`,
        hint,
      );
    if (Object.hasOwn(services, url.hostname))
      throw new UsageError(
        `${origin}: ${url.hostname} is a service, so write only its name in place of ${entry}`,
        hint,
      );
    if (url.hostname === "localhost" || isIP(url.hostname) !== 0)
      throw new UsageError(`${origin}: ${entry} must have the name of another machine as its host`, hint);
    return { ...scheme, hostname: url.hostname.toLowerCase(), port: Number(url.port) || scheme.port };
  });

  const played = urls.map((url): PlayedHost => {
    // RFC 5737 reserves 192.0.2.0/24 for examples.
    const host = `192.0.2.${urls.findIndex(({ hostname }) => hostname === url.hostname) + 1}`;
    return { ...url, host };
  });
  return { mocks: containersOf(names), played };
}
