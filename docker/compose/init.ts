// Guesses the roles of a compose file's services for `minos init`, and writes them to compose.minos.yml.
//
// If it can, it boots the project once and observes which services end, listen, connect to each other and answer the
// client. That is better evidence than the file alone. Each role is written with its reason, for the user to check.
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as elapse } from "node:timers/promises";
import type Docker from "dockerode";
import { allTcpSockets, BootInterrupted, ClusterError, hideCommand, nodeName } from "../../cluster/index.js";
import { systemOfClient, type DescribedClient } from "../../cluster/clients/command/index.js";
import { writeAtomically } from "../../common/index.js";
import { readText } from "../../run/index.js";
import { describeRoles } from "./roles/index.js";
import { callEngine, connectEngine, EngineError, inspectContainer } from "../index.js";
import { ComposeCluster } from "./cluster.js";
import { notesOnLinks } from "./links/calling-links.js";
import { RefusedProviders } from "./init-refusals.js";
import { isOnLoopback } from "./relays.js";
import { withAdded } from "./file/add-to-file.js";
import { minosFileOf } from "./file/files.js";
import { extensionOf } from "./file/extension.js";
import { mocksAmong } from "./file/guess.js";
import type { ObservedServices } from "./file/service-facts.js";
import { mapValues, without } from "./file/model.js";
import { canBeLed, describeProviders, overridesOf, providerVariablesOf } from "./file/providers.js";
import { readProject, type Project, type ProgressOptions } from "./file/project.js";
import type { Roles } from "./file/roles.js";
import { learnSecretsOf } from "./file/inputs.js";
import { describeProjectClient, type ComposeOptions } from "./composed.js";
import { writableMountsOf } from "./trust/trust.js";

/** How long the services are watched after the boot. In this time, one-off tasks end and slower replicas come up. */
const watchMs = 10_000;

const commentOnOverrides = `# Minos plays your provider, and counts each call that names an id as an effect of that id.
# Remove a variable that names something else.`;

const linesOnUnseenProviders = [
  "provider An SDK dials its built-in address only when it has work. Once your",
  "         client works, `minos check-system` names each such host.",
];

interface RolesOptions extends ComposeOptions {
  readonly recoveryBound?: string | undefined;
  /** In a test of effects, Minos stands in front of the project's mocks. */
  readonly testsEffects?: boolean;
}

/**
 * Writes the roles or adds them to the user's file, unless the user has stated them already, and returns the lines to show to the user.
 * Rejects as `compose` does.
 */
export async function writeRoles(
  { file, client, recoveryBound, testsEffects: isChosen, ...choice }: RolesOptions,
  progress: ProgressOptions & { signal: AbortSignal },
) {
  const project = await readProject(file, choice);
  learnSecretsOf(project, {});
  hideCommand(client ?? "");
  for (const note of project.notes) progress.onProgress?.(note);

  const path = minosFileOf(project.file);
  const { nodes, serve, exclude, outside, recovery_bound: statedBound } = extensionOf(project.model, project.file);
  const hasStatedRoles = (nodes ?? serve ?? exclude) !== undefined;
  const described =
    hasStatedRoles && client === undefined ? null : await describeProjectClient(project, client ?? "", {});
  const testsEffects = isChosen === true || submits(described);
  const providers = outside === undefined ? providerVariablesOf(project.model, project.roles.serviceNames) : [];
  const toAdd = recoveryBound === undefined ? [] : [`add      recovery_bound: ${recoveryBound} to your x-minos`];
  const lacksBound = testsEffects && (recoveryBound ?? statedBound) === undefined;
  const boundLines = lacksBound
    ? [
        `set      recovery_bound in ${path} to the time that an effect may`,
        "         take after a fault. Without it, Minos calls no effect lost.",
      ]
    : [];
  const leftToUser = [...toAdd, ...describeProviders(providers), ...boundLines];

  const led = hasStatedRoles || !testsEffects ? [] : providers.filter(canBeLed);
  const refused = new RefusedProviders(led.map(({ host }) => host));
  const watch = (watched: DescribedClient) =>
    observe(project, watched, refused, progress).catch((error: unknown) => {
      if (!(error instanceof ClusterError) || progress.signal.aborted) throw error;
      const lack = hasStatedRoles ? "could not watch" : "guessed the roles from the file alone, without watching";
      progress.onProgress?.([`Minos ${lack} the services: ${error.message}`, error.hint ?? []].flat().join("; "));
      return {};
    });
  const add = (addedText: string): boolean => {
    const { text, isComplete } = withAdded(existsSync(path) ? readText(path) : "", addedText);
    writeAtomically(path, text);
    return isComplete;
  };

  if (described === null || hasStatedRoles) {
    if (described !== null && submits(described)) await watch(described);
    const played = outside === undefined ? refused.providers : [];
    if (played.length > 0) add(`x-minos:\n${outsideField(played)}`);

    const kept = "kept     the roles in your x-minos; remove them to let Minos guess again";
    return [
      ...describeRoles(project.roles),
      ...notesOnLinks(project),
      kept,
      ...refused.describe(played),
      ...leftToUser,
    ];
  }

  const observations = await watch(described);
  const roles = project.rolesAfter(observations);
  const needsMocks = testsEffects && outside === undefined;
  const mocks = needsMocks ? mocksAmong(project.model, leftAloneBy(roles), observations) : [];
  const played = needsMocks ? refused.providers : [];
  const overrides = overridesOf(led);
  const ofProviders = overrides === "" ? "" : `\n${commentOnOverrides}\n${overrides}`;

  const isNew = !existsSync(path);
  const entries = new Set([...mocks, ...played, ...led.flatMap((provider) => provider.outside ?? [])]);
  const isComplete = add(rolesFileText(roles, observations, recoveryBound, [...entries]) + ofProviders);

  const mockLines = mocks.map((name) => `outside  Minos will record and disturb the calls to ${name}`);
  const providerLines = describeProviders(providers, led.length > 0 && isComplete);
  const written = isNew ? `wrote    ${path}` : `added    the roles to ${path}`;
  return [
    ...describeRoles(roles),
    ...notesOnLinks({ ...project, roles }),
    ...mockLines,
    ...refused.describe(played),
    ...providerLines,
    ...(testsEffects && !submits(described) ? linesOnUnseenProviders : []),
    ...boundLines,
    written,
  ];
}

const submits = (client: DescribedClient | null): boolean => client?.functions.includes("submit") === true;

/**
 * Boots the project once, and observes its services. For this boot, no service counts as a node, that is, as one that
 * gets faults and must keep running. So no exit counts as a crash.
 * Rejects with ClusterError if the boot fails or an image is missing.
 */
async function observe(
  original: Project,
  client: DescribedClient,
  refused: RefusedProviders,
  { signal, onProgress }: ProgressOptions & { signal: AbortSignal },
) {
  const docker = connectEngine();
  const baseSystem = systemOfClient("init", client);
  const hasClient = client.command !== "";
  const services = without(original.model.services, original.roles.client ?? "");

  // This boot must not pull images, so it fails here if one is missing.
  for (const { image = "" } of Object.values(services).filter(({ build }) => build === undefined))
    await assertImageExists(docker, image);

  onProgress?.("starting the services once, to see what each of them does");
  const others = [...original.roles.nodes, ...original.roles.others];
  const roles = { ...original.roles, nodes: [], servers: [], others, client: hasClient ? original.roles.client : null };
  const project = { ...original, roles, model: hasClient ? original.model : { ...original.model, services } };
  // The cluster has no nodes, but the client is told that all services are nodes, so that it tries each of them.
  const nodes = Object.keys(services).map(nodeName);
  // Every service is offered to the client as a server, but not every one will answer. With `onlyLeaderServes`, the
  // boot does not wait for all of them, and ends as soon as one answers.
  const timing = { ...baseSystem.timing, bootTimeoutMs: roles.bootTimeoutMs ?? baseSystem.timing.bootTimeoutMs };
  const { clientsAt, ...withoutClient } = { ...baseSystem, timing, servers: nodes, onlyLeaderServes: true };
  // A client that routes requests itself may get its answers from any service. An answer would then show nothing about
  // the service whose address the client was given. Such a client is not tried.
  const tryClientsAt = hasClient && !client.routes ? clientsAt : undefined;
  const system: typeof baseSystem = tryClientsAt
    ? { ...withoutClient, clientsAt: (site) => tryClientsAt({ ...site, nodes }) }
    : withoutClient;

  // The folder stays if the boot fails or a service dies, because the user is then pointed to a log in it.
  const run = { runId: `init-${process.pid}`, directory: mkdtempSync(join(tmpdir(), "minos-init-")), replication: 0 };
  const cluster = new ComposeCluster({ ...run, system, project, client: client.command, nodes: [] });
  let hasNamedLog = false;
  cluster.onEvent((event) => {
    refused.see(event);
    if (event.type !== "output") return;
    hasNamedLog ||= event.line.includes(run.directory);
    onProgress?.(event.line);
  });

  const bootAndObserve = async (): Promise<ObservedServices> => {
    await cluster.boot(signal);
    const accepting = submits(client) && cluster.clients ? await refused.submitTo(nodes, cluster.clients) : [];
    await elapse(watchMs, null, { signal }).catch(() => Promise.reject(new BootInterrupted()));
    const { started } = await cluster.running.promise;
    const stateOf = (name: string) =>
      inspectContainer(docker.getContainer(started.services.get(name)?.Id ?? ""), name)
        // The addresses of a service are those of its filter.
        .then((state) => ({ ...state, NetworkSettings: (started.filters.get(name) ?? state).NetworkSettings }));
    const states = await Promise.all(nodes.map(async (name) => [name, await stateOf(name)] as const));
    const serving = (await cluster.clients?.serving?.(nodes)) ?? [];
    return observationsOf(Object.fromEntries(states), [...accepting, ...serving]);
  };

  let observations: ObservedServices;
  try {
    observations = await bootAndObserve();
  } finally {
    await cluster.teardown();
  }
  if (!hasNamedLog) rmSync(run.directory, { recursive: true, force: true });
  return observations;
}

/** Rejects with ClusterError if the engine does not have the image. */
async function assertImageExists(docker: Docker, image: string): Promise<void> {
  try {
    await callEngine(`find the image ${image}`, () => docker.getImage(image).inspect());
  } catch (error) {
    if (!(error instanceof EngineError) || error.status !== 404) throw error;
    throw new ClusterError(
      `the image ${image} is not on this machine`,
      "for a better guess, run `docker compose pull`, remove the roles from compose.minos.yml, and run `minos init` again",
    );
  }
}

/** Writes an IPv4 address as /proc/net/tcp does: in hexadecimal, with the last byte first. */
const hexOf = (address: string): string => Buffer.from(address.split(".").map(Number).toReversed()).toString("hex");

/**
 * Derives the observations from the sockets of each container. The kernel lists a closed connection for a minute, so
 * short ones show too. `answeringClient` names the services that have answered the user's client.
 */
function observationsOf(states: Record<string, Docker.ContainerInspectInfo>, answeringClient: readonly string[]) {
  const sockets = mapValues(states, ({ State }) => (State.Running ? allTcpSockets(State.Pid) : []));
  const listening = mapValues(sockets, (all) =>
    all.filter((socket) => socket.state === "listening" && !isOnLoopback(socket)),
  );

  /** Whether the service `from` has a connection to a port on which the service `to` listens. */
  const dials = (from: string, to: string): boolean => {
    const hosts = Object.values(states[to]?.NetworkSettings.Networks ?? {}).map(({ IPAddress }) => hexOf(IPAddress));
    const addresses = hosts.flatMap((host) => (listening[to] ?? []).map(({ localPort }) => `${host}:${localPort}`));
    const remotes = (sockets[from] ?? []).map(
      ({ remoteHex, remotePort }) => `${remoteHex.toLowerCase()}:${remotePort}`,
    );
    // An IPv6 socket shows an IPv4 address at the end of a longer one.
    return addresses.some((address) => remotes.some((remote) => remote.endsWith(address)));
  };

  return mapValues(states, ({ State, Mounts }, name) => ({
    hasEnded: State.Status === "exited" && State.ExitCode === 0,
    ports: [...new Set(listening[name]?.map(({ localPort }) => String(localPort)))],
    dials: Object.keys(states).filter((other) => other !== name && dials(name, other)),
    volumes: writableMountsOf({ Mounts }).map(({ Destination }) => Destination),
    answersClient: answeringClient.includes(name),
  }));
}

function leftAloneBy({ nodes, servers, client, reasons }: Roles): readonly string[] {
  const withRole = new Set<string | null>([...nodes, ...servers, client]);
  return [...reasons.keys()].filter((name) => !withRole.has(name));
}

/** `lineOf` may give an entry a line with a comment. */
function outsideField(entries: readonly string[], lineOf: (entry: string) => string | null = () => null): string {
  const lines = entries.map((entry) => lineOf(entry) ?? `    - ${JSON.stringify(entry)}\n`);
  return `  outside: # The calls to these mocks and hosts are the effects.\n${lines.join("")}`;
}

/** Returns the content of compose.minos.yml for these roles. */
export function rolesFileText(
  roles: Roles,
  observations: ObservedServices,
  recoveryBound?: string,
  outside: readonly string[] = [],
): string {
  const { nodes, servers, reasons } = roles;
  const entry = (name: string): string => {
    const { ports = [], dials = [], volumes = [] } = observations[name] ?? {};
    const facts = Object.entries({ "listens on": ports, "talks to": dials, "has a volume at": volumes });
    const shown = facts.filter(([, list]) => list.length > 0).map(([verb, list]) => `${verb} ${list.join(", ")}`);
    const comment = [reasons.get(name), ...shown].join("; ");
    return `    - ${JSON.stringify(name)} # ${comment}\n`;
  };

  const leftAlone = leftAloneBy(roles).filter((name) => !outside.includes(name));
  const listOf = (names: readonly string[]): string => names.map(entry).join("");
  // A service that gets requests and faults has its reason only in the first list.
  const nodeEntries = nodes.map((name) => (servers.includes(name) ? `    - ${JSON.stringify(name)}\n` : entry(name)));
  // In YAML, a key without entries would be null, and not an empty list.
  const emptyList = leftAlone.length === 0 ? " []" : "";
  const bound = recoveryBound === undefined ? "# recovery_bound: 30s" : `recovery_bound: ${recoveryBound}`;
  const ofOutside =
    outside.length === 0 ? "" : `\n${outsideField(outside, (name) => (reasons.has(name) ? entry(name) : null))}`;

  return `# \`minos init\` guessed these roles; correct what is wrong. Minos reads this file after your compose file.
x-minos:
  # claims_durability: true # Lets Minos cut the power, after which no acknowledged write may be lost.
  # election_timeout: 10s # How long the system needs to replace a leader, if that is more than 2s.
  # may_exit: [worker] # Services that end by design when something fails. Minos then starts them again.
  ${bound} # How long work may take after a fault. Without it, a missing effect is only overdue, and not lost.
  serve: # These get the client's requests.\n${listOf(servers)}
  nodes: # These get faults.\n${nodeEntries.join("")}${ofOutside}
  exclude:${emptyList} # These are left alone, and may end.\n${listOf(leftAlone)}`;
}
