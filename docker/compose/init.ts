// Finds the roles for `minos init`, if possible with a boot, and writes them as `x-minos` with a reason beside each.
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as elapse } from "node:timers/promises";
import type Docker from "dockerode";
import { allTcpSockets, BootInterrupted, ClusterError, hideCommand, nodeName } from "../../cluster/index.js";
import { systemOfClient, type DescribedClient } from "../../cluster/clients/command/index.js";
import { ask, connectEngine, inspect } from "../index.js";
import { ComposeCluster } from "./cluster.js";
import { isOnLoopback } from "./relays.js";
import { ownFileOf } from "./file/files.js";
import type { Observations } from "./file/guess.js";
import { mapValues, without } from "./file/model.js";
import { readProject, type Project, type Watch } from "./file/project.js";
import { describeRoles, extensionOf, type Roles } from "./file/roles.js";
import { hideVariables } from "./file/secrets.js";
import { describe, type ComposeOptions } from "./test.js";

/** How long the services are watched after the boot. Jobs end in this time, and slower replicas come up. */
const watchMs = 10_000;

/** Returns the lines for the user. It writes nothing if the user has stated roles. Rejects as `compose` does. */
export async function writeRoles({ file, client, ...choice }: ComposeOptions, watch: Watch & { signal: AbortSignal }) {
  const project = await readProject(file, choice);
  hideVariables(project.files, project.model, {});
  hideCommand(client ?? "");
  for (const note of project.notes) watch.tell?.(note);
  const path = ownFileOf(project.file);
  const { nodes, serve, exclude } = extensionOf(project.model, project.file);
  const kept = existsSync(path) ? `${path}; delete it to guess again` : (nodes ?? serve ?? exclude) && "your x-minos";
  if (kept !== undefined) return [...describeRoles(project.roles), `kept     ${kept}`];
  const described = await describe(project, client ?? "", {}, client === undefined);
  const seen = await observe(project, described, watch.signal, watch).catch((error: unknown) => {
    if (!(error instanceof ClusterError) || watch.signal.aborted) throw error;
    watch.tell?.([`the guess rests on the file alone: ${error.message}`, error.hint ?? []].flat().join("; "));
    return {};
  });
  const roles = project.rolesAfter(seen);
  writeFileSync(path, textOf(roles, seen), { flag: "wx" });
  return [...describeRoles(roles), `wrote    ${path}`];
}

/** Boots the project without nodes, so that any service may end. Rejects with ClusterError, as for a missing image. */
async function observe(given: Project, client: DescribedClient, signal: AbortSignal, { tell }: Watch) {
  const docker = connectEngine();
  const known = systemOfClient("init", client);
  const isAsked = client.command !== "";
  const services = without(given.model.services, given.roles.client ?? "");
  for (const { image = "" } of Object.values(services).filter(({ build }) => build === undefined))
    await ask(`find the image ${image}`, () => docker.getImage(image).inspect());
  tell?.("starting the services once, to see what each of them does");
  const roles = { ...given.roles, nodes: [], servers: [], client: isAsked ? given.roles.client : null };
  const project = { ...given, roles, model: isAsked ? given.model : { ...given.model, services } };
  const nodes = Object.keys(services).map(nodeName);
  // As with a leader, the boot ends when one service serves the client.
  const timing = { ...known.timing, bootTimeoutMs: roles.bootTimeoutMs ?? known.timing.bootTimeoutMs };
  const { clientsAt, ...plain } = { ...known, timing, servers: nodes, onlyLeaderServes: true };
  const asks = isAsked && !client.routes && clientsAt;
  const system: typeof known = asks ? { ...plain, clientsAt: (site) => asks({ ...site, nodes }) } : plain;
  // The folder stays after a failure, because the error points to a log in it.
  const run = { runId: `init-${process.pid}`, directory: mkdtempSync(join(tmpdir(), "minos-init-")), replication: 0 };
  const cluster = new ComposeCluster({ ...run, system, project, client: client.command, nodes: [] });
  cluster.onEvent((event) => event.type === "output" && tell?.(event.line));
  const look = async (): Promise<Observations> => {
    await cluster.boot(signal);
    await elapse(watchMs, null, { signal }).catch(() => Promise.reject(new BootInterrupted()));
    const { started } = await cluster.running.promise;
    const stateOf = (name: string) => inspect(docker.getContainer(started.services.get(name)?.Id ?? ""), name);
    const states = await Promise.all(nodes.map(async (name) => [name, await stateOf(name)] as const));
    return observationsOf(Object.fromEntries(states), (await cluster.clients?.serving?.(nodes)) ?? []);
  };
  let seen: Observations;
  try {
    seen = await look();
  } finally {
    await cluster.teardown();
  }
  rmSync(run.directory, { recursive: true, force: true });
  return seen;
}

/** The kernel lists a closed connection for another minute, so one look also shows the short ones. */
function observationsOf(states: Record<string, Docker.ContainerInspectInfo>, answering: readonly string[]) {
  const sockets = mapValues(states, ({ State }) => (State.Running ? allTcpSockets(State.Pid) : []));
  const open = mapValues(sockets, (all) => all.filter((one) => one.state === "listening" && !isOnLoopback(one)));
  const hexOf = (address: string) => Buffer.from(address.split(".").map(Number).toReversed()).toString("hex");
  const dials = (from: string, to: string): boolean =>
    Object.values(states[to]?.NetworkSettings.Networks ?? {})
      .flatMap(({ IPAddress }) => open[to]?.map(({ localPort }) => `${hexOf(IPAddress)}:${localPort}`) ?? [])
      .some((end) => sockets[from]?.some((one) => `${one.remoteHex.toLowerCase()}:${one.remotePort}`.endsWith(end)));
  return mapValues(states, ({ State, Mounts }, name) => ({
    hasEnded: State.Status === "exited" && State.ExitCode === 0,
    ports: [...new Set(open[name]?.map(({ localPort }) => String(localPort)))],
    dials: Object.keys(states).filter((other) => other !== name && dials(name, other)),
    volumes: Mounts.filter(({ RW }) => RW).map(({ Destination }) => Destination),
    answersClient: answering.includes(name),
  }));
}

/** The content of the file with these roles. */
export function textOf({ nodes, servers, client, reasons }: Roles, seen: Observations): string {
  const entry = (name: string): string => {
    const { ports = [], dials = [], volumes = [] } = seen[name] ?? {};
    const facts = Object.entries({ "listens on": ports, "talks to": dials, "keeps data in": volumes });
    const shown = facts.flatMap(([what, list]) => (list.length === 0 ? [] : `${what} ${list.join(", ")}`));
    return `    - ${JSON.stringify(name)} # ${[reasons.get(name), ...shown].join("; ")}\n`;
  };
  const alone = [...reasons.keys()].filter((name) => ![...nodes, ...servers, client].some((one) => one === name));
  return `# \`minos init\` guessed these roles; correct what is wrong. Minos reads this file after your compose file.
x-minos:
  serve: # These get clients.\n${servers.map(entry).join("")}
  nodes: # These get faults.\n${nodes.map(entry).join("")}
  exclude:${alone.length === 0 ? " []" : ""} # These are left alone, and may end.\n${alone.map(entry).join("")}`;
}
