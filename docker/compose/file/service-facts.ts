// Collects the evidence from which guess.ts guesses the roles of a compose file's services.
//
// The evidence is what any compose file shows: which services run the same program, which ones mention each other's
// names, their ports and volumes, and the common words in their names.
// `minos init` also boots the project once, and adds what it observes.
//
// In this file, a "program" is a set of services that run the same image and command, such as the replicas of a store.
import {
  anyOf,
  bareImageOf,
  isDatastore,
  isNamedLike,
  mentionsDatastore,
  wordsIn,
  type Caller,
} from "../roles/index.js";
import { addressHint, tiersOf, type Model, type Service } from "./model.js";

/** What a boot has shown about one service. */
export interface ObservedService {
  /** The TCP ports on which the service listened. */
  readonly ports: readonly string[];
  /** The services to which the service opened a connection. */
  readonly dials: readonly string[];
  /** The paths of the service's writable volumes. */
  readonly volumes: readonly string[];
  /** Whether the service exited with code 0. */
  readonly hasEnded: boolean;
  /** Whether the user's client got an answer from the service. */
  readonly answersClient: boolean;
}

/** The observations of a boot, by the name of the service. */
export type ObservedServices = Readonly<Record<string, ObservedService>>;

/** The evidence about one service, in relation to the other services that are considered. `uses` includes `depends_on`. */
export interface ServiceFacts extends Caller {
  readonly service: Service;
  /** Undefined if there was no boot. */
  readonly observed: ObservedService | undefined;
  /** The name of the image, without its registry and its tag. It is empty if the service is only built. */
  readonly imageName: string;
  /** Whether no other service has the same image. */
  readonly hasOwnImage: boolean;
  /** Whether all of its published ports are for UDP, as those of a receiver of logs or metrics are. */
  readonly publishesOnlyUdp: boolean;
  /** The services that run the same program, including this one. */
  readonly peers: readonly string[];
  /** Whether this service uses another program, and no other program uses it. */
  readonly isInFront: boolean;
  /** Whether another program connects to this service, or depends on it. */
  readonly isUsed: boolean;
  /** Whether another program that has several replicas uses this service. */
  readonly isBehindReplicas: boolean;
  /** Whether any other service connects to this one. */
  readonly isDialled: boolean;
  /** Whether the service has a writable mount of its own whose path looks like a data directory. */
  readonly keepsData: boolean;
}

const setupCommandWords = anyOf("init initiate create setup configure cli");
/** The option with which a shell takes a command line, such as `-c` or `-ec`. */
const shellCommandOption = / -\w*c /;
/** The rest of a command from its first option, address or assignment on. */
const optionsAndAddresses = /(?:^| )(?:-|\S*[:=]).*/s;
/** Matches a path in a container that looks like a data directory. */
const dataPathHint = /data|^\/var/;

const commandOf = ({ entrypoint, command }: Service): string => [entrypoint ?? [], command ?? []].flat().join(" ");
const variablesOf = ({ environment }: Service): readonly string[] =>
  Object.entries(environment ?? {}).map((pair) => pair.join(" "));
const imageOf = ({ image, build }: Service): string => JSON.stringify([image, build]);

/** The command of a service, and each of its variables as a name and a value with a space between them. */
export const settingsOf = (service: Service): readonly string[] => [commandOf(service), ...variablesOf(service)];

export const hasSetupCommand = (service: Service): boolean => setupCommandWords.test(wordsIn(commandOf(service)));

/** Returns a text that is equal for services with the same image, program and networks. */
function programKeyOf(name: string, service: Service): string {
  const command = commandOf(service);
  // The program is the start of the command, up to its first option. But in `sh -c "…"`, that start is only the shell,
  // which would make all such services look alike. So each of them counts as a program of its own.
  const program = shellCommandOption.test(command) ? name : command.replace(optionsAndAddresses, "");
  return [imageOf(service), program, Object.keys(service.networks ?? {})].join();
}

/** Returns the words that may be host names in the command, in the variables, and in what a boot has shown. */
function hostsMentionedBy(service: Service, observed: ObservedService | undefined): readonly string[] {
  const addresses = variablesOf(service).filter((text) => addressHint.test(text));
  return [commandOf(service), ...addresses, ...(observed?.dials ?? [])].join().split(/[^\w.-]+/);
}

/** Returns the names and addresses by which other services can reach a service. */
function hostNamesOf(name: string, service: Service): readonly unknown[] {
  const networks = Object.values(service.networks ?? {});
  const inNetworks = networks.flatMap((network) => [network?.aliases, network?.["ipv4_address"]]);
  return [name, service["hostname"], ...inNetworks.flat()];
}

/** Whether the service writes to a mount that no other service uses, and whose path looks like a data directory. */
function hasDataMount(name: string, service: Service, otherServices: readonly Service[]): boolean {
  const sourcesOfOthers = otherServices.flatMap(({ volumes }) => volumes ?? []).map(({ source }) => source ?? "");
  const writable = (service.volumes ?? []).filter((mount) => mount.read_only !== true);
  return writable.some(({ source = name, target }) => !sourcesOfOthers.includes(source) && dataPathHint.test(target));
}

/** Collects the evidence about each of the services `names`. Other services of the file are ignored. */
export function factsOf(
  model: Model,
  names: readonly string[],
  observations: ObservedServices,
): readonly ServiceFacts[] {
  const serviceNamed = (name: string): Service => model.services[name] ?? {};

  const dials = (from: string, to: string): boolean => {
    const hostNames = hostNamesOf(to, serviceNamed(to));
    return hostsMentionedBy(serviceNamed(from), observations[from]).some((host) => hostNames.includes(host));
  };
  const uses = (from: string, to: string): boolean => dials(from, to) || to in (serviceNamed(from).depends_on ?? {});

  // All services of a tier (see `tiersOf`) count as running the same program as the first of them. Several tiers may
  // run one program too, but not in an application: its web server and its worker often differ only in a variable, and
  // its cache and its queue only in their names.
  const tiers = tiersOf(model, names);
  const datastores = names.filter((name) => isDatastore(name, serviceNamed(name).image));
  const applications = names.filter((name) => !datastores.includes(name) && datastores.some((to) => uses(name, to)));
  const isInApplication = (name: string): boolean =>
    applications.includes(name) || (datastores.includes(name) && applications.some((from) => uses(from, name)));
  const programKeys = names.map((name) => {
    const firstOfTier = names.find((other) => tiers?.[other] === tiers?.[name]) ?? name;
    return isInApplication(firstOfTier) ? firstOfTier : programKeyOf(firstOfTier, serviceNamed(firstOfTier));
  });
  const peersOf = (name: string) => names.filter((_, index) => programKeys[index] === programKeys[names.indexOf(name)]);

  const innerHosts = ["localhost", "127.0.0.1", ...names.flatMap((name) => hostNamesOf(name, serviceNamed(name)))];
  const isOfDataOutside = (variable: string): boolean =>
    mentionsDatastore(variable) && !variable.split(/[^\w.-]+/).some((word) => innerHosts.includes(word));

  return names.map((name) => {
    const service = serviceNamed(name);
    const { ports = [] } = service;
    const others = names.filter((other) => other !== name);
    const peers = peersOf(name);
    const nonPeers = others.filter((other) => !peers.includes(other));
    // The services of other programs that connect to this one, or depend on it.
    const users = nonPeers.filter((other) => uses(other, name));

    // The name of an image that several services share does not tell them apart, so it is ignored for them.
    const hasOwnImage = others.every((other) => imageOf(serviceNamed(other)) !== imageOf(service));
    const imageName = bareImageOf(service.image);
    const fullName = hasOwnImage ? `${imageName} ${name}` : name;

    return {
      name,
      service,
      observed: observations[name],
      image: imageOf(service),
      imageName,
      hasOwnImage,
      isExposed: ports.length > 0,
      takesRequests: [ports, users, service.expose, observations[name]?.ports].some((list) => Boolean(list?.length)),
      publishesOnlyUdp: ports.length > 0 && ports.every(({ protocol }) => protocol === "udp"),
      isReplicated: peers.length > 1,
      isDatastore: datastores.includes(name),
      usesDataOutside: datastores.length === 0 && variablesOf(service).some(isOfDataOutside),
      peers,
      uses: others.filter((other) => uses(name, other)),
      isInFront: users.length === 0 && nonPeers.some((other) => uses(name, other)),
      isUsed: users.length > 0,
      isBehindReplicas: users.some((user) => peersOf(user).length > 1),
      isDialled: others.some((other) => dials(other, name)),
      keepsData: hasDataMount(name, service, others.map(serviceNamed)),
      isNamedLike: (...kinds) => isNamedLike(fullName, ...kinds),
    };
  });
}
