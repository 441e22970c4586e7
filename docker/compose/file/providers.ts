// Finds the variables of a compose file that seem to name an outside provider, such as a payment service.
//
// A test of effects sees nothing until those calls go to Minos. So `minos init` overrides these variables in
// compose.minos.yml, or prints the YAML that does.
import { isIP } from "node:net";
import { stringify } from "yaml";
import { orElse } from "../../../common/index.js";
import { redacted } from "../../../history/index.js";
import { bareImageOf } from "../roles/index.js";
import { serviceUrlPlaceholder, type Model, type Service } from "./model.js";
import { defaultPortOf, entryFor } from "./outside.js";

/** One variable of one service. It holds no part of the address that may be a secret. */
export interface ProviderVariable extends Address {
  /** The name of the service in the compose file. */
  readonly service: string;
  readonly variable: string;
}

interface Address {
  readonly host: string;
  /** Null if neither the value nor a variable beside it tells the port. */
  readonly port: number | null;
  /** The entry of `x-minos.outside` that leads its calls to Minos. Null if the variable can take MINOS_SERVICE_URL. */
  readonly outside: string | null;
  /** What follows MINOS_SERVICE_URL in the new value. */
  readonly path: string;
}

/**
 * The variables that hold the address of a host outside of the project. The model has a service for each replica, so
 * `serviceNames` gives the name that a replica has in the compose file.
 */
export function providerVariablesOf(
  model: Model,
  serviceNames: Readonly<Record<string, string>> = {},
): readonly ProviderVariable[] {
  const services = Object.entries(model.services);
  const addresses = services.flatMap(([name, service]) => {
    const { environment = {} } = service;
    const serviceName = serviceNames[name] ?? name;
    return Object.keys(environment).flatMap((variable) => {
      const address = addressIn(variable, environment);
      if (address === null) return [];
      return { service: serviceName, variable, ...address, isOwn: namesOwnAddress(variable, serviceName, service) };
    });
  });

  // Once a variable has shown that a host is the application's own, that holds for all other variables too.
  const ownHosts = new Set([...hostsOf(model), ...addresses.filter(({ isOwn }) => isOwn).map(({ host }) => host)]);
  return addresses.filter(({ variable, host }) => !nameOfNoProvider.test(variable) && isOutside(host, ownHosts));
}

/** Matches the last word of a variable whose value may be a bare host, as in `SMTP_HOST: smtp.example.com`. */
const nameOfHost = /(?<=^|_)(?:HOST|HOSTNAME|SERVER|ENDPOINT|ADDR|ADDRESS)$/i;
/**
 * Matches the names of variables whose address is no provider: that of a proxy, one to which only a browser goes, or
 * that of a collector of errors and traces. A collector hears of an id many times, and each time would count as an effect.
 */
const nameOfNoProvider =
  /(?:^|_)(?:PROXY|ORIGINS?|PUBLIC|ADVERTISED?|CALLBACK|REDIRECT|RETURN|SENTRY|OTEL|OTLP|TELEMETRY|TRACING|METRICS)(?:_|$)/i;

/** Matches a word that says nothing of whose address a variable holds, or by which an application means itself. */
const wordOfOwnAddress =
  /^(?:urls?|uri|host|hostname|domain|addr|address|base|root|server|site|app|application|web|website|frontend|external|public|canonical|virtual|own|self|home|default)$/;

const wordsOf = (text: string): readonly string[] => text.toLowerCase().match(/[a-z0-9]+/g) ?? [];

/**
 * Whether a variable holds the address under which users reach the application, as `SITE_URL` does. The name of a provider's
 * variable has a word for that provider. A service that users reach may also put its own name there, as in `BLOG_URL`.
 */
function namesOwnAddress(variable: string, name: string, { image, ports = [] }: Service): boolean {
  const ownWords = ports.length > 0 ? [wordsOf(name), wordsOf(bareImageOf(image))] : [];
  const telling = wordsOf(variable).filter((word) => !wordOfOwnAddress.test(word));
  // `api` is a common name of a service, but `API_URL` is more often the address of another one.
  return telling.length === 0 || ownWords.some((words) => words.join() === telling.join() && words.join() !== "api");
}

function addressIn(variable: string, environment: Readonly<Record<string, unknown>>): Address | null {
  const value = environment[variable];
  if (typeof value !== "string") return null;

  const scheme = /^(https?|smtps?):\/\//i.exec(value)?.[1];
  if (scheme === undefined && (!nameOfHost.test(variable) || !/^[\w.-]+(?::\d+)?$/.test(value))) return null;

  const url = orElse(null, () => new URL(scheme === undefined ? `tcp://${value}` : value));
  if (url === null) return null;

  const host = url.hostname;
  const port = Number(url.port || portBeside(variable, environment)) || defaultPortOf(url.protocol);
  const isMail = /smtp|mail/i.test(scheme ?? variable);
  const hasTls = scheme?.toLowerCase() === "smtps" || port === (isMail ? 465 : 443);
  if (isMail || scheme === undefined)
    return {
      host,
      port,
      outside: `${isMail ? "smtp" : "http"}${hasTls ? "s" : ""}://${host}:${port ?? "PORT"}`,
      path: "",
    };
  return { host, port, outside: null, path: pathOf(variable, value, url) };
}

/** The port in the variable that belongs to that of a host, as `MAIL_PORT` and `MAIL_HOST_PORT` do to `MAIL_HOST`. */
function portBeside(variable: string, environment: Readonly<Record<string, unknown>>): string | undefined {
  const names = [`${variable}_PORT`, variable.replace(/[^_]+$/, "PORT")].map((name) => name.toUpperCase());
  // A bare `PORT` is the one on which the service itself listens.
  const isOfHost = (name: string): boolean => name !== "PORT" && names.includes(name.toUpperCase());
  const values = Object.keys(environment)
    .filter(isOfHost)
    .map((name) => String(environment[name]));
  return values.find((value) => /^\d+$/.test(value));
}

/** Matches a path of short words and versions, such as `/api/v1/labels`. A token is longer, or has digits or capitals. */
const plainPath = /^(?:\/(?:v\d{1,2}|[a-z]{1,12}(?:[-_][a-z]{1,12})?))*\/?$/;

/**
 * Minos tells effects apart by their paths, so two addresses must not become one. A path that may hold a secret is
 * therefore not dropped, but replaced by the name of its variable. A final slash stays, because the application may
 * append to it.
 */
function pathOf(variable: string, value: string, { pathname, search }: URL): string {
  const isPlain = search === "" && plainPath.test(pathname) && redacted(pathname) === pathname;
  const path = isPlain ? pathname.replace(/\/$/, "") : `/${variable.toLowerCase()}`;
  return value.endsWith("/") ? `${path}/` : path;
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

const takesServiceUrl = ({ outside }: ProviderVariable): boolean => outside === null;

/** Whether `minos init` leads the variable's calls to Minos by itself. A bare host at an unusual port may as well be a database. */
export const canBeLed = (provider: ProviderVariable): boolean =>
  takesServiceUrl(provider) || entryFor(provider.host, provider.port) !== undefined;

const listOf = (names: readonly string[]): string => [...new Set(names)].join(", ");

/** The block `services` of compose.minos.yml that leads the calls of these variables to Minos. Empty if none can take its URL. */
export function overridesOf(providers: readonly ProviderVariable[]): string {
  const overridden = providers.filter(takesServiceUrl);
  if (overridden.length === 0) return "";

  // Two providers may have the same path, and a call to each of them would then look like one effect that came twice.
  const hasSeveralHosts = new Set(overridden.map(({ host }) => host)).size > 1;
  const services = new Map<string, { readonly environment: Record<string, string> }>();
  for (const { service, variable, host, path } of overridden) {
    const value = `\${MINOS_SERVICE_URL}${hasSeveralHosts ? `/${host}` : ""}${path}`;
    services.set(service, { environment: { ...services.get(service)?.environment, [variable]: value } });
  }
  return stringify({ services }, { lineWidth: 0 });
}

/** The lines by which `minos init` points these variables out. With `areLed`, it has written what `canBeLed` allows. */
export function describeProviders(providers: readonly ProviderVariable[], areLed = false): readonly string[] {
  const done = areLed ? providers.filter(canBeLed) : [];
  const left = providers.filter((provider) => !done.includes(provider));
  const subjectOf = (some: readonly ProviderVariable[]): string =>
    `${listOf(some.map(({ host }) => host))} (${listOf(some.map(({ variable }) => variable))})`;

  const ofDone = done.length === 0 ? [] : [`provider Minos will stand in for ${subjectOf(done)}`];
  if (left.length === 0) return ofDone;

  const entries = left.flatMap(({ outside }) => (outside === null ? [] : JSON.stringify(outside)));
  const ofOutside = entries.length === 0 ? "" : `x-minos:\n  outside: [${listOf(entries)}]\n`;
  const yamlLines = (overridesOf(left) + ofOutside).trimEnd().split("\n");
  return [
    ...ofDone,
    `provider Your services seem to call ${subjectOf(left)}.`,
    "         So that Minos gets those calls, merge this into compose.minos.yml:",
    ...yamlLines.map((line) => `           ${line}`),
  ];
}
