// Starts the derived project, and waits until its services are ready.
import { appendFileSync, mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as elapse } from "node:timers/promises";
import type Docker from "dockerode";
import { allOrFirstError, withLimit } from "../../common/index.js";
import { ClusterError, made, SystemFailed } from "../../cluster/index.js";
import { ask, ContainerLog, inspect, label, type RunInEngine } from "../index.js";
import type { Model } from "./file/model.js";
import { allAwaited, keyOf, nextWave } from "./file/order.js";
import { printedLines, type Project } from "./file/project.js";
import { healthCommandOf, healthEveryMs, whyUnhealthy } from "./health.js";

export interface Start extends RunInEngine {
  readonly project: Project;
  readonly derived: Model;
  /** The run's directory. */
  readonly directory: string;
  readonly bootTimeoutMs: number;
  readonly signal: AbortSignal;
  readonly tell: (line: string) => void;
}

/** The containers of a project that is ready, by the names of their services. */
export interface Started {
  readonly services: ReadonlyMap<string, Docker.ContainerInspectInfo>;
  readonly filters: ReadonlyMap<string, Docker.ContainerInspectInfo>;
}

interface Found {
  readonly name: string;
  readonly isFilter: boolean;
  readonly container: Docker.Container;
}

/** Rejects with SystemFailed if a service ends or stays unhealthy, and else with ClusterError. */
export async function startProject(given: Start): Promise<Started> {
  const failed = new AbortController();
  const start = { ...given, signal: AbortSignal.any([given.signal, failed.signal]) };
  try {
    await startInOrder(start);
    const found = await containersOf(start);
    const ready = await Promise.all(
      found.map(async (one) => ({ ...one, inspection: await until(start, one, "ready") })),
    );
    const of = (isFilter: boolean) =>
      new Map(ready.flatMap((one) => (one.isFilter === isFilter ? [[one.name, one.inspection] as const] : [])));
    return { services: of(false), filters: of(true) };
  } finally {
    // One failure ends the other waits.
    failed.abort();
  }
}

async function startInOrder(start: Start): Promise<void> {
  const { derived } = start;
  const started = new Set<string>();
  const met = new Set<string>();
  const waits = new Map<string, Promise<unknown>>();
  while (started.size < Object.keys(derived.services).length) {
    const wave = nextWave(derived, started, met);
    if (wave.length === 0) {
      await Promise.race([...waits].flatMap(([key, wait]) => (met.has(key) ? [] : wait)));
      continue;
    }
    await up(start, wave);
    for (const name of wave) started.add(name);
    const found = await containersOf(start);
    for (const awaited of allAwaited(derived).filter(({ name }) => wave.includes(name))) {
      const one = found.find(({ name, isFilter }) => name === awaited.name && !isFilter);
      const goal = awaited.condition === "service_healthy" ? "ready" : "done";
      const wait = until(start, made(one, `a container for ${awaited.name}`), goal).then(() => met.add(keyOf(awaited)));
      // It may fail while Compose starts other services. The race above then reports it.
      wait.catch(() => undefined);
      waits.set(keyOf(awaited), wait);
    }
  }
}

async function up(start: Start, services: readonly string[]): Promise<void> {
  const { project, derived, directory, signal, tell } = start;
  const args = ["up", "--detach", "--no-build", "--no-recreate", "--no-deps", ...services];
  const { isOk, errors } = await project.call(args, derived, { signal, tell });
  appendFileSync(join(directory, "compose.log"), `${errors.join("\n")}\n`);
  signal.throwIfAborted();
  if (!isOk) throw await explain(start, errors);
}

/** Where the clients reach a service: in a network that they share with it, if they run in the service `client`. */
export function hostOf(name: string, { services, filters }: Started, client: string | null): string {
  const networksOf = (service: string) => {
    const inspection = filters.get(service) ?? services.get(service);
    const lender = /^container:(.*)/.exec(inspection?.HostConfig.NetworkMode ?? "")?.[1];
    const owner = [...filters.values(), ...services.values()].find(({ Id }) => Id === lender) ?? inspection;
    return owner?.NetworkSettings.Networks ?? {};
  };
  const own = Object.entries(networksOf(name)).filter(([, { IPAddress }]) => IPAddress !== "");
  const shared = own.find(([network]) => client !== null && network in networksOf(client));
  return (shared ?? own[0])?.[1].IPAddress ?? "127.0.0.1";
}

async function containersOf({ docker, identity }: RunInEngine): Promise<readonly Found[]> {
  const filters = { label: [`${label.cluster}=${identity.cluster}`, label.node] };
  const listed = await ask("list the containers", (abortSignal) =>
    docker.listContainers({ all: true, filters, abortSignal }),
  );
  return listed.map(({ Id, Labels }) => ({
    name: Labels[label.node] ?? "",
    isFilter: Labels[label.role] === "filter",
    container: docker.getContainer(Id),
  }));
}

/** Waits until a container is healthy, or until a job has ended well. A service without clients may end instead of being ready. */
function until(start: Start, found: Found, goal: "ready" | "done"): Promise<Docker.ContainerInspectInfo> {
  const { docker, project, bootTimeoutMs, signal } = start;
  const { servers, client } = project.roles;
  const { name, container } = found;
  const mustRun = goal === "ready" && (found.isFilter || [...servers, client].some((one) => one === name));
  return withLimit(signal, bootTimeoutMs, async (limited) => {
    let why = goal === "ready" ? "it does not run" : "other services wait for that";
    for (;;) {
      const inspection = await inspect(container, name);
      const { Status, ExitCode } = inspection.State;
      if (Status === "exited" && ExitCode === 0 && !mustRun) return inspection;
      if (Status === "exited") throw await failureOf(start, found, ExitCode);
      if (Status === "restarting") why = `it ends again and again (code ${ExitCode})`;
      else if (Status === "running" && goal === "ready") {
        const command = healthCommandOf(inspection);
        const answer = command && (await whyUnhealthy(docker, container, command, limited).catch(() => why));
        if (answer === null) return inspection;
        why = answer;
      }
      signal.throwIfAborted();
      const late = `${goal === "ready" ? "was not ready" : "did not end"} within ${bootTimeoutMs / 1000} s`;
      if (limited.aborted) throw await failureOf(start, found, `${late} (x-minos.boot_timeout): ${why}`);
      await elapse(healthEveryMs);
    }
  });
}

/** `how` is the code with which it has ended, or what is wrong with it. */
async function failureOf(start: Start, found: Found, how: number | string): Promise<ClusterError> {
  const { name, isFilter, container } = found;
  const path = serviceLog(start.directory, isFilter ? `${name}.filter` : name);
  const log = new ContainerLog(path, () => undefined);
  await log.followStarted(start.docker, container, name).catch(() => undefined);
  const tail = await log.tail().finally(() => log.close());
  if (isFilter)
    return new ClusterError(
      `the packet filter of ${name} did not start`,
      "`minos doctor` says what this machine lacks",
      tail,
    );
  if (typeof how === "number") return endedAtBoot(name, how, path, tail);
  return new SystemFailed(`${name} ${how}`, `its log is ${path}`, tail);
}

export function endedAtBoot(name: string, code: number, log: string, tail: readonly string[]): SystemFailed {
  const advice =
    code === 0 ? `if it is a job that ends by design, add --exclude ${name} or list it in x-minos.exclude; ` : "";
  return new SystemFailed(`${name} ended while it booted (code ${code})`, `${advice}its log is ${log}`, tail);
}

/** The log of a service that is no node, or that failed to boot. Makes its folder. */
export function serviceLog(directory: string, name: string): string {
  mkdirSync(join(directory, "services"), { recursive: true });
  return join(directory, "services", `${name}.txt`);
}

/** Compose names no log, and for some errors no service. */
async function explain(start: Start, errors: readonly string[]): Promise<ClusterError> {
  const states = await allOrFirstError(
    (await containersOf(start)).map(async (one) => ({ one, state: (await inspect(one.container, one.name)).State })),
  );
  // A dead filter is the cause of its service's failure.
  for (const { one, state } of states.toSorted((a, b) => Number(b.one.isFilter) - Number(a.one.isFilter))) {
    const { Status, ExitCode, Error: refusal } = state;
    if (Status === "created" && refusal !== "")
      return new ClusterError(
        `the engine could not start ${one.name}: ${refusal}`,
        `check it in ${start.project.file}`,
      );
    if (Status === "exited" && ExitCode !== 0) return failureOf(start, one, ExitCode);
  }
  const last = errors.at(-1) ?? "it gave no reason";
  const hint = /pool overlaps/i.test(last)
    ? "the file fixes a subnet, so only one project or run can use it at a time"
    : `its whole output is in ${join(start.directory, "compose.log")}`;
  const notes = errors.filter((line) => /error|denied|unknown|no such/i.test(line) && !line.includes(last));
  return new ClusterError(
    `Docker Compose could not start ${start.project.file}: ${last}`,
    hint,
    notes.slice(-printedLines),
  );
}
