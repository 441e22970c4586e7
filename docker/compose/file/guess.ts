// Guesses which services get faults and which get clients, from what any compose file shows: who runs the same program,
// who names whom, ports, volumes, and the field's common words. Without evidence, a service gets faults.
import { servicesOf, type Model, type Service } from "./model.js";

/** What a boot has shown of a service: its open TCP ports, the services that it dialled, and its writable volumes. */
export interface Observation extends Readonly<Record<"ports" | "dials" | "volumes", readonly string[]>> {
  readonly hasEnded: boolean;
  readonly answersClient: boolean;
}
export type Observations = Readonly<Record<string, Observation>>;

const anyOf = (list: string): RegExp => new RegExp(`\\b(?:${list.replaceAll(/\s+/g, "|").replaceAll("*", "\\w*")})\\b`);
const words = {
  job: anyOf(`*init initiali[sz]er? setup bootstrap seeder migrat* creat* configur* provision* gen job tests?$
    client cli shell tools? toolbox bench* workload loadgen producer consumer`),
  jobCommand: anyOf("init initiate create setup configure cli"),
  monitor: anyOf(`dashboards? (?:web|g)?ui console *admin adminer *explorer *navigator *insight browser viewer studio
    monitor* metrics *exporter alert* pushgateway tracing prometheus grafana kibana jaeger zipkin`),
  balancer: anyOf("lb *balancer routers? *bouncer *pool haproxy nginx traefik envoy caddy"),
  gateway: anyOf("gateway gw *proxy* api s3* front*"),
  coordinator: anyOf(`zk zoo (?:zoo)?keeper etcd consul pd controller *coord coordinator manager meta* config*
    discovery *lookup* sentinel arbiter witness`),
  // These may also coordinate the requests of clients.
  dispatcher: anyOf("coordinator controller"),
  storage: anyOf("volume *storage* data datanode shard*"),
  follower: anyOf("replica slave standby follower worker"),
};
/** Numbers part words too, except in `s3`. */
const wordsIn = (text: string): string => (text.toLowerCase().match(/s3[a-z]*|[a-z]+/g) ?? []).join(" ");
const commandOf = ({ entrypoint, command }: Service): string => [entrypoint ?? [], command ?? []].flat().join(" ");

/** What the file, and a boot if there was one, say about each of these services among the others. */
function factsOf(model: Model, names: readonly string[], seen: Observations) {
  const of = (name: string): Service => model.services[name] ?? {};
  const tiers = servicesOf(model, names);
  const imageOf = (name: string): string => JSON.stringify([of(name).image, of(name).build]);
  // A program is what comes before the first option or address. A shell's line tells nothing in this way.
  const programs = names.map((name) => {
    const first = names.find((other) => tiers?.[other] === tiers?.[name]) ?? name;
    const command = commandOf(of(first));
    const program = / -\w*c /.test(command) ? first : command.replace(/(?:^| )(?:-|\S*[:=]).*/s, "");
    return [imageOf(first), program, Object.keys(of(first).networks ?? {})].join();
  });
  const dials = (from: string, to: string): boolean => {
    // A variable such as `USER=app` names no service.
    const variables = Object.entries(of(from).environment ?? {}).map((pair) => pair.join(" "));
    const addresses = variables.filter((text) => /:|host|addr|seed|server|node|join|peer|endpoint/i.test(text));
    const joined = Object.values(of(to).networks ?? {}).flatMap((one) => [one?.aliases, one?.["ipv4_address"]]);
    const hosts = [commandOf(of(from)), ...addresses, ...(seen[from]?.dials ?? [])].join().split(/[^\w.-]+/);
    return hosts.some((host) => [to, of(to)["hostname"], ...joined.flat()].includes(host));
  };
  const uses = (from: string, to: string): boolean => dials(from, to) || to in (of(from).depends_on ?? {});
  const peersOf = (name: string) => names.filter((_, other) => programs[other] === programs[names.indexOf(name)]);
  return names.map((name) => {
    const service = of(name);
    const others = names.filter((other) => other !== name);
    const peers = peersOf(name);
    const users = others.filter((other) => !peers.includes(other) && uses(other, name));
    const hasOwnImage = others.every((other) => imageOf(other) !== imageOf(name));
    const text = wordsIn(`${hasOwnImage ? (service.image ?? "").replaceAll(/.*\/|[:@].*/g, "") : ""} ${name}`);
    const shared = others.flatMap((other) => of(other).volumes ?? []).map(({ source }) => source ?? "");
    const written = (service.volumes ?? []).filter((one) => one.read_only !== true);
    const given = { name, service, hasOwnImage, image: imageOf(name), publishes: Boolean(service.ports?.length) };
    return {
      ...given,
      ...seen[name],
      /** It and all that run the same program. */
      peers,
      uses: others.filter((other) => uses(name, other)),
      isInFront: users.length === 0 && others.some((other) => !peers.includes(other) && uses(name, other)),
      isBehindReplicas: users.some((user) => peersOf(user).length > 1),
      isDialled: others.some((other) => dials(other, name)),
      keepsData: written.some(({ source = name, target }) => !shared.includes(source) && /data|^\/var/.test(target)),
      isNamedLike: (...kinds: readonly (keyof typeof words)[]): boolean => kinds.some((kind) => words[kind].test(text)),
    };
  });
}
type Facts = ReturnType<typeof factsOf>[number];

/** Why a service is no part of the system, whichever others get clients; null if it may be one. */
function whyOutside({ service, peers, uses, isNamedLike, ...one }: Facts): string | null {
  if (one.hasEnded === true) return "ended with code 0";
  // Some systems call their coordinator a monitor.
  const isNeeded = one.isBehindReplicas && one.keepsData && !one.publishes;
  if (isNamedLike("monitor") && !isNeeded) return "named like a dashboard or a monitor";
  if (one.publishes || one.isDialled || one.keepsData || one.ports?.length) return null;
  if (isNamedLike("job")) return "named like a job or a tool, and without a port";
  const mayEnd = peers.length === 1 && !service.healthcheck && !service.build && !/^al|^un/.test(service.restart ?? "");
  return mayEnd && uses.length > 0 && words.jobCommand.test(wordsIn(commandOf(service))) ? "sets others up" : null;
}

/** These services, and all that are tied to them, however indirectly. */
function closureOf(first: readonly Facts[], all: readonly Facts[], isTied: (from: Facts, to: Facts) => boolean) {
  const found = new Set(first);
  for (const from of found) for (const to of all) if (isTied(from, to)) found.add(to);
  return found;
}

/** A client speaks one protocol. So each kind of evidence narrows the services down, until one program is left. */
function serversAmong(members: readonly Facts[], reasons: Map<string, string>): readonly Facts[] {
  const peersOf = ({ peers }: Facts) => members.filter(({ name }) => peers.includes(name));
  const reach = (one: Facts): number => closureOf(peersOf(one), members, ({ uses }, to) => uses.includes(to.name)).size;
  // Beside a single service without data, such as a dashboard, replicated coordinators are themselves the system.
  const hasSystem = members.filter((one) => !one.isNamedLike("coordinator")).some((one, at) => at > 0 || one.keepsData);
  const coordinates = (one: Facts): boolean => one.isNamedLike("coordinator") && (hasSystem || one.peers.length === 1);
  const dispatches = (one: Facts): boolean => one.isNamedLike("dispatcher") && one.isInFront && !one.hasOwnImage;
  const isGateway = (one: Facts): boolean =>
    one.isNamedLike("balancer") || (one.isNamedLike("gateway") && !one.hasOwnImage) || dispatches(one);
  const isApplication = (one: Facts): boolean => one.service.build !== undefined && !one.isBehindReplicas;
  let left = members;
  let why = "the only program";
  const prefer = (score: (one: Facts) => boolean | number, pro: string, contra: string): void => {
    const best = Math.max(...left.map((one) => Number(score(one))));
    const dropped = left.filter((one) => Number(score(one)) < best);
    for (const { name } of dropped) reasons.set(name, contra);
    if (dropped.length > 0) {
      left = left.filter((one) => !dropped.includes(one));
      why = pro;
    }
  };
  prefer((one) => one.answersClient === true, "answered the client", "did not answer the client");
  prefer((one) => !coordinates(one) || dispatches(one), "in front of the coordinators", "named like a coordinator");
  prefer((one) => !one.isNamedLike("storage", "follower"), "in front of the backends", "named like a backend");
  prefer((one) => peersOf(one).some(({ publishes }) => publishes), "with a published port", "no published port");
  prefer(isApplication, "built from source", "behind what is built from source");
  prefer(isGateway, "named like a proxy or a gateway", "behind a proxy or a gateway");
  prefer((one) => one.peers.length > 1, "replicas of one program", "not replicated");
  prefer(reach, "in front of the most services", "behind other services");
  prefer((one) => one.peers.includes(left[0]?.name ?? ""), "first by name", "another program than the servers'");
  for (const { name } of left) reasons.set(name, why);
  return left;
}

/** Whether `to` belongs to the system if `from` does. A lone service that only uses others is an add-on or a client. */
function isPartWith(from: Facts, to: Facts): boolean {
  const [ours = [], theirs = []] = [from, to].map(({ service }) => Object.keys(service.networks ?? {}));
  const isApart = ours.length > 0 && theirs.length > 0 && !ours.some((one) => theirs.includes(one));
  const isLone = to.peers.length === 1 && to.image !== from.image && !to.isNamedLike("coordinator", "storage");
  return from.uses.includes(to.name) || !(isApart || (isLone && to.uses.length > 0 && (to.publishes || !to.keepsData)));
}

/** The roles of `names` in a model with single containers, and why. `stated` are the servers that the user named. */
export function guessRoles(model: Model, names: readonly string[], seen: Observations, stated?: readonly string[]) {
  const reasons = new Map<string, string>();
  const namesOf = (some: readonly Facts[]) => some.map(({ name }) => name);
  const all = factsOf(model, [...new Set([...names, ...(stated ?? [])])], seen);
  for (const [one, why] of all.map((each) => [each, whyOutside(each)] as const))
    if (why !== null && !stated?.includes(one.name) && !one.answersClient) reasons.set(one.name, why);
  // The system under test may itself be a monitor.
  if (reasons.size === all.length) reasons.clear();
  const inside = namesOf(all).filter((name) => !reasons.has(name));
  const members = factsOf(model, inside, seen);
  const servers = stated ? members.filter(({ name }) => stated.includes(name)) : serversAmong(members, reasons);
  const parts = closureOf(servers, members, isPartWith);
  for (const one of members) if (!parts.has(one)) reasons.set(one.name, "not used by the services that get clients");
  const open = members.filter((one) => parts.has(one) && names.includes(one.name));
  // A load balancer is the clients' way in. Like them, it must reach both sides of a partition.
  const nodes = open.filter((one) => !one.isNamedLike("balancer"));
  return { nodes: namesOf(nodes.length > 0 ? nodes : open), servers: stated ?? namesOf(servers), reasons };
}
