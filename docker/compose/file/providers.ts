// Finds the variables of a compose file that seem to name an outside provider, such as a payment service.
//
// `minos init` points them out for two reasons. A test of effects sees nothing until those calls go to Minos, and
// meanwhile a hunt would send thousands of requests to the real provider.
import { isIP } from "node:net";
import { orElse } from "../../../common/index.js";
import { serviceUrlPlaceholder, type Model } from "./model.js";

export interface ProviderVariable {
  readonly variable: string;
  /** Only the host is kept, because the rest of an address may hold a secret. */
  readonly host: string;
  /** The entry of `x-minos.outside` that leads its calls to Minos. Null if the variable can take MINOS_SERVICE_URL. */
  readonly outside: string | null;
}

/** The variables that hold the address of a host outside of the project. One that several services share is listed once. */
export function providerVariablesOf(model: Model): readonly ProviderVariable[] {
  const ownHosts = hostsOf(model);
  const found = new Map<string, ProviderVariable>();

  for (const { environment = {} } of Object.values(model.services)) {
    for (const [variable, value] of Object.entries(environment)) {
      const address = typeof value === "string" ? addressIn(variable, value) : null;
      if (address !== null && isOutside(address.host, ownHosts)) found.set(variable, { variable, ...address });
    }
  }
  return [...found.values()];
}

/** Matches the names of variables whose value may be a bare host, as in `SMTP_HOST: smtp.example.com`. */
const nameOfHost = /(?:^|_)(?:HOST|HOSTNAME|SERVER|ENDPOINT)$/i;
/** Matches the names of variables whose address is no provider: that of the service itself, or of a proxy. */
const nameOfNoProvider = /(?:^|_)(?:PROXY|ORIGINS?|PUBLIC|ADVERTISED?)(?:_|$)/i;

function addressIn(variable: string, value: string): Omit<ProviderVariable, "variable"> | null {
  if (nameOfNoProvider.test(variable)) return null;

  const scheme = /^(https?|smtps?):\/\//i.exec(value)?.[1];
  if (scheme === undefined && (!nameOfHost.test(variable) || !/^[\w.-]+(?::\d+)?$/.test(value))) return null;

  const url = orElse(null, () => new URL(scheme === undefined ? `tcp://${value}` : value));
  if (url === null) return null;

  const host = url.hostname;
  if (/smtp|mail/i.test(scheme ?? variable)) return { host, outside: `smtp://${host}:${url.port || "PORT"}` };
  return { host, outside: scheme === undefined ? `http://${host}:${url.port || "PORT"}` : null };
}

/** The names under which the services of the project reach each other. */
function hostsOf({ services }: Model): ReadonlySet<unknown> {
  const names = Object.entries(services).flatMap(([name, service]) => {
    const aliases = Object.values(service.networks ?? {}).flatMap((network) => network?.aliases ?? []);
    return [name, service.container_name, service["hostname"], ...aliases];
  });
  return new Set([...names, new URL(serviceUrlPlaceholder).hostname]);
}

/** A name without a dot, or a number, is most likely that of a container. */
const isOutside = (host: string, ownHosts: ReadonlySet<unknown>): boolean =>
  host.includes(".") && isIP(host) === 0 && !ownHosts.has(host) && !host.endsWith(".localhost");

/** The lines by which `minos init` points these variables out, and says how their calls reach Minos. */
export function describeProviders(providers: readonly ProviderVariable[]): readonly string[] {
  return providers.flatMap(({ variable, host, outside }) => {
    const [place, line] =
      outside === null
        ? ["the environment of its services", `${variable}: \${MINOS_SERVICE_URL}`]
        : ["x-minos", `outside: ["${outside}"]`];
    return [
      `provider ${variable} seems to name an outside provider, ${host}.`,
      `         So that Minos gets those calls, add this to ${place} in compose.minos.yml:`,
      `           ${line}`,
    ];
  });
}
