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
  readonly container: Docker.Container;
}

/** Rejects with SystemFailed if a service ends or stays unhealthy, and else with ClusterError. */
export async function startProject(start: Start): Promise<Started> {
  const { project, derived, directory, signal, tell } = start;
  // `--wait` would fail on a job that ends well, and would see health only at the file's interval.
  const words = ["up", "--detach", "--no-build"];
  const { isOk, errors } = await project.call(words, derived, { signal, tell });
  writeFileSync(join(directory, "compose.log"), `${errors.join("\n")}\n`);
  signal.throwIfAborted();
  const found = await containersOf(start);
  if (!isOk) throw await explain(start, found, errors);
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
async function explain(start: Start, found: readonly Found[], errors: readonly string[]): Promise<ClusterError> {
  const states = await allOrFirstError(
    found.map(async (one) => ({ one, state: (await inspect(one.container, one.name)).State })),
  );
  // A dead filter is the cause of its service's failure.
  for (const { one, state } of states.toSorted((a, b) => Number(b.one.isFilter) - Number(a.one.isFilter))) {
    const { Status, ExitCode, Health } = state;
    if (["exited", "restarting"].includes(Status) && ExitCode !== 0) return failureOf(start, one, ExitCode);
    if (Health?.Status === "unhealthy")
      return failureOf(
        start,
        one,
        `stayed unhealthy while it booted: ${Health.Log.at(-1)?.Output.trim().slice(0, 200)}`,
      );
  }
  const last = errors.at(-1) ?? "it gave no reason";
  const hint = /pool overlaps/i.test(last)
    ? "the file fixes a subnet, so only one project or run can use it at a time"
    : `its whole output is in ${join(start.directory, "compose.log")}`;
  const notes = errors.filter((line) => /error|denied|unknown|no such/i.test(line) && line !== last);
  return new ClusterError(
    `Docker Compose could not start ${start.project.file}: ${last}`,
    hint,
    notes.slice(-printedLines),
  );
}
