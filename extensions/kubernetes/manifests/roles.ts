// Decides which pods get faults, and what gets the requests of clients. As with a compose file, three sources decide, each
// overruling the next: the options --targets, --serve and --exclude; `x-minos` (extension.ts); and a guess (guess.ts).
import { unknownName, UsageError } from "../../../common/index.js";
import { isNodeName, type NodeName } from "../../../cluster/index.js";
import { statedReason, targetsAmong, type RoleChoice } from "../../../docker/compose/index.js";
import { extensionHint, type Extension } from "./extension.js";
import type { SetFacts } from "./facts.js";
import { guessRoles, operatorsAmong } from "./guess.js";
import { isCustom, isOfKind } from "./kinds.js";
import { isJob } from "./pod-sets.js";
import type { Installation, ManifestObject, OperatorName } from "./types.js";

export interface Roles extends Pick<Installation, "nodes" | "servers" | "mayExit" | "operator"> {
  /** The members that get no faults. */
  readonly others: readonly string[];
  /** Why each member, job, DaemonSet and serving Service has its role. */
  readonly reasons: ReadonlyMap<string, string>;
  /** The tier of each node and server, or undefined if there is only one. */
  readonly tiers: Readonly<Record<string, string>> | undefined;
  /** The servers and their replicas, any of which a client that routes its requests may discover. */
  readonly routesTo: readonly NodeName[];
  /** The roles as `x-minos` would state them. */
  readonly stated: {
    readonly nodes: readonly string[];
    readonly serve: readonly string[];
    readonly exclude: readonly string[];
  };
}

/** What the roles are decided from. `file` is the one that an error about `x-minos` names. */
interface Sources {
  readonly sets: readonly SetFacts[];
  readonly objects: readonly ManifestObject[];
  readonly extension: Extension;
  readonly file: string;
}

const servicePrefix = "service/";

const membersOf = (sets: readonly SetFacts[]): readonly NodeName[] => sets.flatMap(({ members }) => members);

/** Expands the name of a set, of a whole custom resource or of one pod. `origin` is the option or field with the name. */
function podsNamed(name: string, origin: string, { sets }: Sources): readonly NodeName[] {
  const meanings = [
    membersOf(sets.filter((set) => set.name === name)),
    membersOf(sets).filter((member) => member === name),
    membersOf(sets.filter(({ object }) => object.metadata.name === name)),
  ];
  const found = meanings.find((members) => members.length > 0);
  if (found !== undefined) return found;
  throw unknownName("name", name, new Set(sets.flatMap((set) => [set.name, ...set.members])), `${origin}: `);
}

function serversNamed(text: string, origin: string, sources: Sources): readonly NodeName[] {
  if (!text.startsWith(servicePrefix)) return podsNamed(text, origin, sources);

  const name = text.slice(servicePrefix.length);
  const isDeclared = sources.objects.some((object) => isOfKind(object, "Service") && object.metadata.name === name);
  const mayComeFromOperator = sources.objects.some(isCustom);
  if (!isNodeName(name) || !(isDeclared || mayComeFromOperator))
    throw new UsageError(`${origin}: the manifests have no Service "${name}"`);
  if (membersOf(sources.sets).includes(name))
    throw new UsageError(`${origin}: a pod is also called ${name}`, `write ${name} for the pod, or rename the Service`);
  return [name];
}

function operatorOf({ sets, extension, file }: Sources): OperatorName | null {
  if (extension.operator === undefined) {
    const [guessed] = operatorsAmong(sets);
    return guessed === undefined ? null : { namespace: null, name: guessed.stem };
  }

  const [name = "", namespace] = extension.operator.split("/").toReversed();
  const own = sets.find((set) => set.stem === name && !isCustom(set.object));
  // The namespace in the manifests may hold the user's real operator, which the run's copy must not be mistaken for.
  if (own !== undefined) return { namespace: null, name };
  if (namespace !== undefined) return { namespace, name };
  throw new UsageError(
    `${file}: x-minos.operator: the manifests have no Deployment or StatefulSet ${name}`,
    "write NAMESPACE/NAME for an operator that is installed already",
  );
}

function tiersOf(names: readonly NodeName[], sources: Sources): Roles["tiers"] {
  const { sets, extension, file } = sources;
  const tiers = new Map(sets.flatMap(({ members, tier }) => members.map((member) => [member, tier] as const)));
  for (const [tier, listed] of Object.entries(extension.tiers ?? {})) {
    const members = listed.flatMap((name) => podsNamed(name, `${file}: x-minos.tiers.${tier}`, sources));
    for (const member of members) tiers.set(member, tier);
  }

  // A Service is only a way to pods, so it alone does not make a system one of several tiers.
  const tiersOfPods = new Set(names.flatMap((name) => tiers.get(name) ?? []));
  return tiersOfPods.size === 1 ? undefined : Object.fromEntries(names.map((name) => [name, tiers.get(name) ?? name]));
}

/** Returns the shortest list that means these pods and Services. The name of a set stays right if the set grows. */
function asStated(names: readonly NodeName[], sets: readonly SetFacts[]): readonly string[] {
  const texts = names.map((name) => {
    const set = sets.find(({ members }) => members.includes(name));
    if (set === undefined) return servicePrefix + name;
    return set.members.every((member) => names.includes(member)) ? set.name : name;
  });
  return [...new Set(texts)];
}

/** Returns the jobs and DaemonSets, whose pods are never nodes, with that reason. */
function neverNodesAmong(objects: readonly ManifestObject[]): ReadonlyMap<string, string> {
  const found = objects.filter((object) => isJob(object) || isOfKind(object, "DaemonSet"));
  return new Map(found.map((object) => [object.metadata.name, isJob(object) ? "a job" : "a DaemonSet"]));
}

/** Returns the lists that the user has stated. One that is undefined must be guessed. */
function statedLists(sources: Sources, choice: RoleChoice) {
  const { sets, objects, extension, file } = sources;
  const listOf = (
    option: "targets" | "serve" | "exclude",
    field: "nodes" | "serve" | "exclude",
    expand: typeof podsNamed,
  ) => {
    const origin = choice[option] === undefined ? `${file}: x-minos.${field}` : `--${option}`;
    const names = (choice[option] ?? extension[field])?.flatMap((name) => expand(name, origin, sources));
    return names && [...new Set(names)];
  };

  const isNeverNode = (name: string): boolean =>
    neverNodesAmong(objects).has(name) && !sets.some((set) => set.name === name);
  const excluded =
    listOf("exclude", "exclude", (name, origin) => (isNeverNode(name) ? [] : podsNamed(name, origin, sources))) ?? [];
  const targets = targetsAmong(listOf("targets", "nodes", podsNamed), excluded, choice, file);
  return { excluded, targets, servers: listOf("serve", "serve", serversNamed) };
}

/** Decides the roles. Throws UsageError for an unknown name, or for roles that contradict each other. */
export function rolesOf(sources: Sources, choice: RoleChoice): Roles {
  const { sets, objects, extension, file } = sources;
  const { excluded, targets, servers: statedServers } = statedLists(sources, choice);
  const operator = operatorOf(sources);
  const operators = [
    ...operatorsAmong(sets),
    ...sets.filter(({ stem, object }) => operator?.namespace === null && stem === operator.name && !isCustom(object)),
  ];

  const eligible =
    targets ?? membersOf(sets.filter((set) => !operators.includes(set))).filter((name) => !excluded.includes(name));
  const guess = guessRoles(sets.filter(({ members }) => members.some((member) => eligible.includes(member))));
  const eligibleIn = (names: readonly string[]): readonly NodeName[] =>
    membersOf(sets.filter(({ name }) => names.includes(name))).filter((member) => eligible.includes(member));
  const nodes = targets ?? eligibleIn(guess.nodes);
  const servers = statedServers ?? eligibleIn(guess.servers);
  if (nodes.length === 0)
    throw new UsageError(
      `${file}: Minos found no pods to inject faults into`,
      `if an operator makes them, count them in x-minos.pods; ${extensionHint}`,
    );
  if (servers.length === 0)
    throw new UsageError(`${file}: Minos found nothing for the clients to connect to`, extensionHint);

  const reasonOf = (member: NodeName, set: SetFacts): string => {
    if (!eligible.includes(member)) return operators.includes(set) ? "an operator" : statedReason;
    const isAsGuessed =
      nodes.includes(member) === guess.nodes.includes(set.name) &&
      servers.includes(member) === guess.servers.includes(set.name);
    return isAsGuessed && !(targets && statedServers) ? (guess.reasons.get(set.name) ?? statedReason) : statedReason;
  };
  const reasons = new Map(neverNodesAmong(objects));
  for (const server of servers) reasons.set(server, "a Service");
  for (const set of sets) for (const member of set.members) reasons.set(member, reasonOf(member, set));

  const others = membersOf(sets).filter((member) => !nodes.includes(member));
  const servingSets = sets.filter(({ members }) => members.some((member) => servers.includes(member)));
  const replicas = sets.filter((set) =>
    servingSets.some(({ tier, image }) => tier === set.tier || (image !== "" && image === set.image)),
  );
  return {
    nodes,
    servers,
    others,
    reasons,
    operator,
    mayExit: (extension.may_exit ?? []).flatMap((name) => podsNamed(name, `${file}: x-minos.may_exit`, sources)),
    tiers: tiersOf([...nodes, ...servers], sources),
    routesTo: [...new Set([...servers, ...membersOf(replicas)])],
    stated: {
      nodes: asStated(nodes, sets),
      serve: asStated(servers, sets),
      exclude: asStated(
        others.filter((name) => !servers.includes(name)),
        sets,
      ),
    },
  };
}
