// Starts the derived project, and waits until its services are ready.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as elapse } from "node:timers/promises";
import type Docker from "dockerode";
import { allOrFirstError, ClusterError, SystemFailed, withLimit } from "../cluster/index.js";
import { ask, ContainerLog, inspect, label, type RunInEngine } from "../docker/index.js";
import type { Model } from "./file/model.js";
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
  readonly isStarted: boolean;
  readonly container: Docker.Container;
}

/** Rejects with SystemFailed if a service ends or stays unhealthy, and else with ClusterError. */
export async function startProject(start: Start): Promise<Started> {
  const { project, derived, directory, signal, tell } = start;
  // `--wait` would fail on a job that ends well, and would see health only at the file's interval.
  const words = ["up", "--detach", "--no-build"];
  const over = new AbortController();
  const watched = AbortSignal.any([signal, over.signal]);
  void untilStuck(start, watched).then(
    () => over.abort(),
    () => undefined,
  );
  const { isOk, errors } = await project.call(words, derived, { signal: watched, tell });
  const isStuck = over.signal.aborted;
  over.abort();
  writeFileSync(join(directory, "compose.log"), `${errors.join("\n")}\n`);
  signal.throwIfAborted();
  const found = await containersOf(start);
  if (!isOk) throw await explain(start, found, errors, isStuck);
  const stop = new AbortController();
  const ready = await withLimit(signal, start.bootTimeoutMs, (limited) => {
    limited.addEventListener("abort", () => stop.abort(), { once: true });
    return Promise.all(found.map(async (one) => ({ ...one, facts: await untilReady(start, one, stop.signal) })));
    // One failure ends the wait for the others.
  }).finally(() => stop.abort());
  const of = (isFilter: boolean) =>
    new Map(ready.flatMap((one) => (one.isFilter === isFilter ? [[one.name, one.facts] as const] : [])));
  return { services: of(false), filters: of(true) };
}

/** Where the clients reach a service: in a network that they share with it, if they run in the service `client`. */
export function hostOf(name: string, { services, filters }: Started, client: string | null): string {
  const networksOf = (service: string) => {
    const facts = filters.get(service) ?? services.get(service);
    const lender = /^container:(.*)/.exec(facts?.HostConfig.NetworkMode ?? "")?.[1];
    const owner = [...filters.values(), ...services.values()].find(({ Id }) => Id === lender) ?? facts;
    return owner?.NetworkSettings.Networks ?? {};
  };
  const own = Object.entries(networksOf(name)).filter(([, { IPAddress }]) => IPAddress !== "");
  const shared = own.find(([network]) => client !== null && network in networksOf(client));
  return (shared ?? own[0])?.[1].IPAddress ?? "127.0.0.1";
}

/** Resolves when Compose has started containers, and then none for a whole boot time-out. It would wait for ever. */
async function untilStuck(start: Start, signal: AbortSignal): Promise<void> {
  for (let before = 0; ;) {
    await elapse(start.bootTimeoutMs, undefined, { signal });
    const started = (await containersOf(start)).filter(({ isStarted }) => isStarted).length;
    if (started > 0 && started === before) return;
    before = started;
  }
}

async function containersOf({ docker, identity }: RunInEngine): Promise<readonly Found[]> {
  const filters = { label: [`${label.cluster}=${identity.cluster}`, label.node] };
  const listed = await ask("list the containers", (abortSignal) =>
    docker.listContainers({ all: true, filters, abortSignal }),
  );
  return listed.map(({ Id, Labels, State }) => ({
    name: Labels[label.node] ?? "",
    isFilter: Labels[label.role] === "filter",
    isStarted: State !== "created",
    container: docker.getContainer(Id),
  }));
}

async function untilReady(start: Start, found: Found, until: AbortSignal): Promise<Docker.ContainerInspectInfo> {
  const { roles } = start.project;
  const { name, container } = found;
  const mustRun = found.isFilter || [...roles.nodes, ...roles.servers, roles.client].some((one) => one === name);
  let why = "it does not run";
  for (;;) {
    const facts = await inspect(container, name);
    const { Status, ExitCode } = facts.State;
    if (Status === "exited" && ExitCode === 0 && !mustRun) return facts;
    if (Status === "exited") throw await failureOf(start, found, ExitCode);
    const command = healthCommandOf(facts);
    if (Status === "running" && command === null) return facts;
    if (Status === "restarting") why = `it ends again and again (code ${ExitCode})`;
    else if (command !== null) {
      const answer = await whyUnhealthy(start.docker, container, command, until).catch(() => why);
      if (answer === null) return facts;
      why = answer;
    }
    if (until.aborted) {
      start.signal.throwIfAborted();
      throw await failureOf(
        start,
        found,
        `was not ready within ${start.bootTimeoutMs / 1000} s (x-minos.boot_timeout): ${why}`,
      );
    }
    await elapse(healthEveryMs);
  }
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
    code === 0 ? `if it is a job that ends by design, add --spare ${name} or list it in x-minos.spare; ` : "";
  return new SystemFailed(`${name} ended while it booted (code ${code})`, `${advice}its log is ${log}`, tail);
}

/** The log of a service that is no node, or that failed to boot. Makes its folder. */
export function serviceLog(directory: string, name: string): string {
  mkdirSync(join(directory, "services"), { recursive: true });
  return join(directory, "services", `${name}.txt`);
}

/** Compose names only the container that it waited for, and not its log. */
async function explain(
  start: Start,
  found: readonly Found[],
  errors: readonly string[],
  isStuck: boolean,
): Promise<ClusterError> {
  const states = await allOrFirstError(
    found.map(async (one) => ({ one, state: (await inspect(one.container, one.name)).State })),
  );
  // A dead filter is the cause of its service's failure.
  for (const { one, state } of states.toSorted((a, b) => Number(b.one.isFilter) - Number(a.one.isFilter))) {
    const { Status, ExitCode, Health, Error: refusal } = state;
    if (Status === "created" && refusal !== "")
      return new ClusterError(
        `the engine could not start ${one.name}: ${refusal}`,
        `check it in ${start.project.file}`,
      );
    if (["exited", "restarting"].includes(Status) && ExitCode !== 0) return failureOf(start, one, ExitCode);
    if (Health?.Status === "unhealthy")
      return failureOf(
        start,
        one,
        `stayed unhealthy while it booted: ${Health.Log.at(-1)?.Output.trim().slice(0, 200)}`,
      );
  }
  const awaited = Object.values(start.derived.services).flatMap(({ depends_on: needed = {} }) =>
    Object.entries(needed),
  );
  for (const { one, state } of states.filter((both) => isStuck && both.state.Running && !both.one.isFilter)) {
    const isAwaited = (how: string) => awaited.some(([name, { condition }]) => name === one.name && condition === how);
    const late = `within ${start.bootTimeoutMs / 1000} s (x-minos.boot_timeout), and other services wait for that`;
    if (isAwaited("service_completed_successfully")) return failureOf(start, one, `did not end ${late}`);
    if (isAwaited("service_healthy") && state.Health?.Status === "starting")
      return failureOf(start, one, `did not get healthy ${late}`);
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
