// Starts the project of a run, and waits until its services are ready.
//
// The services start in waves that follow their `depends_on` (file/order.ts), and Minos runs their health checks itself
// (health.ts). If a start fails, the error names the service that caused it, and quotes that service's log.
import { appendFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as elapse } from "node:timers/promises";
import type Docker from "dockerode";
import { allOrFirstError, withLimit } from "../../common/index.js";
import {
  ClusterError,
  EndedAtBoot,
  maskedLines,
  requireBooted,
  serviceLog,
  SystemFailed,
} from "../../cluster/index.js";
import { callEngine, ContainerLog, inspectContainer, label, type RunInEngine } from "../index.js";
import { filterNameOf, isFilter as isFilterService } from "./file/derive.js";
import type { Model } from "./file/model.js";
import { allAwaited, keyOf, nextWave } from "./file/order.js";
import { maxQuotedLines, type Project } from "./file/project.js";
import { healthCommandOf, healthEveryMs, whyUnhealthy } from "./health.js";
import { isSealed } from "./seal/filter-entry.js";
import type { Trust } from "./trust/trust.js";

export interface StartOptions extends RunInEngine {
  readonly project: Project;
  /** The project of this run, from file/derive.ts. */
  readonly derived: Model;
  /** The services that an earlier call has started. A job among them must not run again. */
  readonly alreadyStarted?: readonly string[];
  /** The run's directory. */
  readonly directory: string;
  readonly trust: Pick<Trust, "needsInstall" | "install">;
  readonly bootTimeoutMs: number;
  readonly signal: AbortSignal;
  /** Shows a line about the progress to the user. */
  readonly onProgress: (line: string) => void;
  /** Hears of each filter whose firewall is in place, before its service starts. */
  readonly onSealed: (service: string, filter: Docker.ContainerInspectInfo) => void;
}

/** The containers of a project that is ready, by the names of their services. */
export interface StartedProject {
  readonly services: ReadonlyMap<string, Docker.ContainerInspectInfo>;
  readonly filters: ReadonlyMap<string, Docker.ContainerInspectInfo>;
}

interface ProjectContainer {
  readonly name: string;
  readonly isFilter: boolean;
  readonly container: Docker.Container;
}

/** A service may exit this often while it waits for the others. If it ends more often and never gets ready, it has died. */
const maxOrdinaryRestarts = 3;

/** Rejects with SystemFailed if a service ends or stays unhealthy, and else with ClusterError. */
export async function startProject(options: StartOptions): Promise<StartedProject> {
  const failed = new AbortController();
  const start = { ...options, signal: AbortSignal.any([options.signal, failed.signal]) };
  try {
    await startInOrder(start);
    const found = await containersOf(start);
    const ready = await Promise.all(
      found.map(async (container) => ({ ...container, inspection: await waitUntil(start, container, "ready") })),
    );

    const services = new Map<string, Docker.ContainerInspectInfo>();
    const filters = new Map<string, Docker.ContainerInspectInfo>();
    for (const { name, isFilter, inspection } of ready) (isFilter ? filters : services).set(name, inspection);
    return { services, filters };
  } finally {
    // If one service has failed, this ends the waits for the others.
    failed.abort();
  }
}

/** Starts the services wave by wave. While none can start, waits until another condition of a `depends_on` is met. */
async function startInOrder(start: StartOptions): Promise<void> {
  const { derived } = start;
  const started = new Set<string>();
  // The conditions of `depends_on` that are met, and the wait for each condition that has begun. Both go by `keyOf`.
  const met = new Set<string>();
  const waits = new Map<string, Promise<unknown>>();

  while (started.size < Object.keys(derived.services).length) {
    const wave = nextWave(derived, started, met);
    if (wave.length === 0) {
      const unmet = [...waits].filter(([key]) => !met.has(key));
      await Promise.race(unmet.map(([, wait]) => wait));
      continue;
    }

    const fresh = wave.filter((name) => start.alreadyStarted?.includes(name) !== true);
    const { filters = [], services = [] } = Object.groupBy(fresh, (name) =>
      isFilterService(derived.services[name]) ? "filters" : "services",
    );
    if (filters.length > 0) await startFilters(start, filters);
    if (services.length > 0) await startServices(start, services);
    for (const name of wave) started.add(name);

    const found = await containersOf(start);
    for (const awaited of allAwaited(derived).filter(({ name }) => wave.includes(name))) {
      const service = found.find(({ name, isFilter }) => name === awaited.name && !isFilter);
      const container = requireBooted(service, `a container for ${awaited.name}`);
      const goal = awaited.condition === "service_healthy" ? "ready" : "done";
      const wait = waitUntil(start, container, goal).then(() => met.add(keyOf(awaited)));
      // The wait may fail while Compose starts other services, which must not count as an unhandled rejection.
      // `Promise.race` above reports the failure later.
      wait.catch(() => undefined);
      waits.set(keyOf(awaited), wait);
    }
  }
}

/** Starts filters, and waits for their firewalls. A service that started sooner could reach the outside meanwhile. */
async function startFilters(start: StartOptions, filters: readonly string[]): Promise<void> {
  await composeUp(start, filters);

  const containers = await containersOf(start);
  const awaited = containers.filter(({ name, isFilter }) => isFilter && filters.includes(filterNameOf(name)));
  if (awaited.length < filters.length) throw new ClusterError("Docker Compose has not created every packet filter");
  await Promise.all(awaited.map(async (found) => start.onSealed(found.name, await waitUntil(start, found, "ready"))));
}

async function startServices(start: StartOptions, names: readonly string[]): Promise<void> {
  const { docker, derived, trust } = start;
  const services = names.map((name) => derived.services[name] ?? {});
  if (services.some((service) => trust.needsInstall(service))) {
    await composeUp(start, names, "--no-start");
    await allOrFirstError(services.map((service) => trust.install(docker, service)));
  }
  await composeUp(start, names);
}

async function composeUp(start: StartOptions, services: readonly string[], mode = "--detach"): Promise<void> {
  const { project, derived, directory, signal, onProgress } = start;
  const args = ["up", mode, "--no-build", "--no-recreate", "--no-deps", ...services];
  const { isOk, errors } = await project.call(args, derived, { signal, onProgress });
  appendFileSync(join(directory, "compose.log"), maskedLines(Buffer.from(`${errors.join("\n")}\n`)));
  signal.throwIfAborted();
  if (!isOk) throw await explainFailedStart(start, errors);
}

/**
 * Returns the IP address at which clients reach a service. If the clients run in the service `client`, this prefers an
 * address in a network that both services share.
 */
export function hostOf(name: string, { services, filters }: StartedProject, client: string | null): string {
  const networksOf = (service: string) => {
    const inspection = filters.get(service) ?? services.get(service);
    // A service that shares the network namespace of another container has the addresses of that container.
    const namespaceOwnerId = /^container:(.*)/.exec(inspection?.HostConfig.NetworkMode ?? "")?.[1];
    const owner = [...filters.values(), ...services.values()].find(({ Id }) => Id === namespaceOwnerId) ?? inspection;
    return owner?.NetworkSettings.Networks ?? {};
  };

  const networks = Object.entries(networksOf(name)).filter(([, { IPAddress }]) => IPAddress !== "");
  const shared = networks.find(([network]) => client !== null && network in networksOf(client));
  return (shared ?? networks[0])?.[1].IPAddress ?? "127.0.0.1";
}

async function containersOf({ docker, identity }: RunInEngine): Promise<readonly ProjectContainer[]> {
  const filters = { label: [`${label.cluster}=${identity.cluster}`, label.node] };
  const listed = await callEngine("list the containers", (abortSignal) =>
    docker.listContainers({ all: true, filters, abortSignal }),
  );
  return listed.map(({ Id, Labels }) => ({
    name: Labels[label.node] ?? "",
    isFilter: Labels[label.role] === "filter",
    container: docker.getContainer(Id),
  }));
}

/**
 * Waits until a container runs and is healthy (the goal "ready"), or until it has exited with code 0 (the goal "done").
 * Such an exit also counts as ready, except for servers, filters and the client's service, which must keep running.
 */
function waitUntil(
  start: StartOptions,
  found: ProjectContainer,
  goal: "ready" | "done",
): Promise<Docker.ContainerInspectInfo> {
  const { docker, project, bootTimeoutMs, signal } = start;
  const { servers, client } = project.roles;
  const { name, container } = found;
  const isEssential = found.isFilter || name === client || servers.some((server) => server === name);
  const mustRun = goal === "ready" && isEssential;
  const missedGoal = goal === "ready" ? "was not ready" : "did not end";
  const late = `${missedGoal} within ${bootTimeoutMs / 1000} s`;

  return withLimit(signal, bootTimeoutMs, async (limited) => {
    // What keeps the container from its goal. If the time runs out, this text becomes the end of the error message.
    let obstacle = goal === "ready" ? "it does not run" : "other services wait for that";
    for (;;) {
      const inspection = await inspectContainer(container, name);
      const { Status, ExitCode } = inspection.State;
      if (Status === "exited" && ExitCode === 0 && !mustRun) return inspection;
      if (Status === "exited") throw await failureOf(start, found, ExitCode);

      if (Status === "restarting") obstacle = `it ends again and again (code ${ExitCode})`;
      else if (Status === "running" && found.isFilter) {
        if (await isSealed(container)) return inspection;
      } else if (Status === "running" && goal === "ready") {
        const command = healthCommandOf(inspection);
        // Without a health check, `command` is null, and a running container is ready.
        const unhealthyReason =
          command && (await whyUnhealthy(docker, container, command, limited).catch(() => obstacle));
        if (unhealthyReason === null) return inspection;
        obstacle = unhealthyReason;
      }

      signal.throwIfAborted();
      if (limited.aborted) {
        const error = await failureOf(start, found, `${late} (x-minos.boot_timeout): ${obstacle}`);
        const keepsEnding = error instanceof SystemFailed && inspection.RestartCount > maxOrdinaryRestarts;
        throw keepsEnding ? new EndedAtBoot(error.message, error.hint, error.logTail) : error;
      }
      await elapse(healthEveryMs);
    }
  });
}

/** Saves the container's log, and returns an error that quotes it. `failure` is an exit code or a description. */
async function failureOf(
  start: StartOptions,
  found: ProjectContainer,
  failure: number | string,
): Promise<ClusterError> {
  const { name, isFilter, container } = found;
  const path = serviceLog(start.directory, isFilter ? `${name}.filter` : name);
  const log = new ContainerLog(path, () => undefined);
  await log.followStarted(start.docker, container, name).catch(() => undefined);
  const tail = await log.tail().finally(() => log.close());

  if (isFilter)
    return new ClusterError(
      `the packet filter of ${name}, through which Minos seals its network and injects faults, did not start`,
      "`minos doctor` says what this machine lacks",
      tail,
    );
  if (typeof failure === "number") return endedAtBoot(name, failure, path, tail);
  return new SystemFailed(`${name} ${failure}`, `its log is ${path}`, tail);
}

/** Returns the error for a service that has exited during the boot. `log` is the path of its log. */
export function endedAtBoot(name: string, code: number, log: string, tail: readonly string[]): EndedAtBoot {
  const advice =
    code === 0 ? `if it is a job that ends by design, add --exclude ${name} or list it in x-minos.exclude; ` : "";
  return new EndedAtBoot(`${name} ended while it booted (code ${code})`, `${advice}its log is ${log}`, tail);
}

/** Finds the cause of a failed `docker compose up`. Compose's own message names no log, and at times no service. */
async function explainFailedStart(start: StartOptions, errors: readonly string[]): Promise<ClusterError> {
  const containers = await containersOf(start);
  const states = await allOrFirstError(
    containers.map(async (found) => ({ found, state: (await inspectContainer(found.container, found.name)).State })),
  );

  // Filters come first: a service fails if its packet filter is dead, and the error should then name the filter.
  const filtersFirst = states.toSorted((a, b) => Number(b.found.isFilter) - Number(a.found.isFilter));
  for (const { found, state } of filtersFirst) {
    const { Status, ExitCode, Error: refusal } = state;
    if (Status === "created" && refusal !== "")
      return new ClusterError(
        `Docker could not start ${found.name}: ${refusal}`,
        `check this service in ${start.project.file}`,
      );
    if (Status === "exited" && ExitCode !== 0) return failureOf(start, found, ExitCode);
  }

  const last = errors.at(-1) ?? "it gave no reason";
  const hint = `its whole output is in ${join(start.directory, "compose.log")}`;
  const notes = errors.filter((line) => /error|denied|unknown|no such/i.test(line) && !line.includes(last));
  return new ClusterError(
    `Docker Compose could not start ${start.project.file}: ${last}`,
    hint,
    notes.slice(-maxQuotedLines),
  );
}
