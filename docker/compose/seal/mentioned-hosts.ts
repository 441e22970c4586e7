// Finds the hosts outside a project at which its variables point, so that the user hears of them before anything starts.
// A host that this search misses is closed all the same. The user also hears of each service that has no firewall.
import { isIP } from "node:net";
import { isSecretName } from "../../../history/index.js";
import { hasOwnNetwork, namespaceOwnerOf, type Model, type Service } from "../file/model.js";
import { entryFor } from "../file/outside.js";
import { providerVariablesOf } from "../file/providers.js";
import type { Roles } from "../file/roles.js";
import { extraHostsOf, isOutsideName, namesOfServices } from "./address-book.js";
import { consentFor, covers, type AllowedHost } from "./allowed-hosts.js";
import { adviceOnPlaying } from "./refused-connection.js";

/** Captures the hosts of a URL, after any login. Some drivers take several, with commas between them. */
const hostsOfUrl = /:\/\/(?:\S*@)?([^\s/?#;@]+)/g;
/** Captures a host in a connection string such as `host=db.example port=5432` or `Server=db.example;User=app`. */
const hostOfSetting = /(?:^|[\s;])(?:host|server)=([^\s;]+)/gi;
const nameOfAddress = /(?:^|_|PG)(?:HOST|HOSTNAME|SERVER|ENDPOINT|ADDR|ADDRESS|BROKER|URL|URI)(?:E?S)?$/i;
/** Matches the names of variables that tell a service its own address, or who may call it. */
const nameOfOwnAddress = /(?:^|_)(?:ALLOWED|TRUSTED|ORIGINS?|PUBLIC|ADVERTISED?|BIND|LISTEN|VIRTUAL)(?:_|$)/i;
const hostAndPort = /^([\w-]+(?:\.[\w-]+)+)(?::(\d{1,5}))?$/;

function hostsIn(variable: string, value: string): readonly AllowedHost[] {
  if (nameOfOwnAddress.test(variable)) return [];

  const lists = [...value.matchAll(hostsOfUrl), ...value.matchAll(hostOfSetting)].map(([, list = ""]) => list);
  if (nameOfAddress.test(variable) && !isSecretName(variable) && lists.length === 0) lists.push(value);

  return lists
    .flatMap((list) => list.split(/, ?/))
    .flatMap((item) => {
      const [, host, port] = hostAndPort.exec(item) ?? [];
      return host === undefined ? [] : { host: host.toLowerCase(), port: port === undefined ? null : Number(port) };
    });
}

/** Returns the `network_mode` by which a service lives in a namespace outside the run, or undefined if it is sealed. */
function unsealedModeOf(service: Service, model: Model): string | undefined {
  const owner = namespaceOwnerOf(service);
  if (owner !== undefined) return unsealedModeOf(model.services[owner] ?? {}, model);
  return hasOwnNetwork(service) || service.network_mode === "none" ? undefined : service.network_mode;
}

function describeUnsealed(model: Model): readonly string[] {
  return Object.entries(model.services).flatMap(([name, service]) => {
    const mode = unsealedModeOf(service, model);
    if (mode === undefined) return [];
    return `${name} is not sealed, because of network_mode: ${mode}, so its calls reach your real providers and databases`;
  });
}

/** Returns the notes on the hosts that are closed, and on what the user has opened. */
export function describeMentionedHosts(
  model: Model,
  { allowedHosts, outside }: Pick<Roles, "allowedHosts" | "outside">,
): readonly string[] {
  const services = Object.values(model.services);
  const subnets = Object.values(model.networks ?? {}).flatMap((network) => network?.ipam?.config ?? []);
  const ownRanges = ["0.0.0.0", "127.0.0.0/8", ...subnets.map((range) => String(range["subnet"]))];
  const isOwnAddress = (host: string) =>
    ownRanges.some((range) => covers({ host: range, port: null }, { host, port: null }));

  const ownEntries = services.flatMap(extraHostsOf).filter(({ address }) => isOwnAddress(address));
  const played = outside.played.map(({ hostname }) => hostname);
  const ownNames = new Set([...namesOfServices(model), ...ownEntries.map(({ name }) => name), ...played]);

  const closed = services
    .filter((service) => unsealedModeOf(service, model) === undefined)
    .flatMap(({ environment = {} }) => Object.entries(environment))
    .flatMap(([variable, value]) => (typeof value === "string" ? hostsIn(variable, value) : []))
    .filter(({ host }) => (isIP(host) === 0 ? isOutsideName(host, ownNames) : !isOwnAddress(host)))
    .filter((host) => !allowedHosts.some((consent) => covers(consent, host)));

  // A consent would let the test reach a real provider, so it is not proposed for a host that Minos can play.
  const playable = providerVariablesOf(model)
    .map(({ host, port }) => ({ host, outside: entryFor(host, port) }))
    .filter((provider) => provider.outside !== undefined && closed.some(({ host }) => host === provider.host));
  const others = closed.filter(({ host }) => !playable.some((provider) => provider.host === host));

  const noteOn = (hosts: readonly AllowedHost[], text: string): readonly string[] =>
    hosts.length === 0 ? [] : [`${text} --allow ${[...new Set(hosts.map(consentFor))].join(",")}`];
  return [
    ...adviceOnPlaying(playable).map(
      (advice) => `the variables name providers, which the services cannot reach; ${advice}`,
    ),
    ...noteOn(others, "the variables name hosts outside the run, which the services cannot reach without"),
    ...noteOn(allowedHosts, "the services can reach hosts outside the run, because of"),
    ...describeUnsealed(model),
  ];
}
