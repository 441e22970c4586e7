// Performs many cases side by side, and sums them up.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "../../common/index.js";
import { findProgram, nodeNames } from "../../cluster/index.js";
import { writeProject } from "../../docker/compose/testing/tiny-project.js";
import { tinySystem } from "../../test/tiny-system/description.js";
import { table } from "../table.js";
import { composeFolder, interruptions, subjects, testedArgs, traitsOf, type Case, type Subject } from "./cases.js";
import { Engine } from "./engine.js";
import { perform, prepareFolder, type Outcome } from "./perform.js";
import { startMinos, until } from "./processes.js";

export interface Result extends Case, Outcome {
  readonly status: "passed" | "failed" | "not run";
}

export interface SeriesOptions {
  readonly root: string;
  readonly parallel: number;
  /** Whether this process has namespaces of its own. */
  readonly isIsolated: boolean;
}

const needsIsolation = "a small disk and a second engine need namespaces: run as root, with unshare, mount and ip";
const nothing = { injected: null, histories: 0, end: null, output: "" };

/** Prints each result to standard error as it comes. */
export async function performAll(cases: readonly Case[], options: SeriesOptions): Promise<readonly Result[]> {
  const { root, parallel, isIsolated } = options;
  const example = join(root, "example", "results");
  await undisturbed("campaign", ["campaign", "--on", "simulation", "--seed", "1..2"], join(root, "example"));
  const results: Result[] = [];
  const performOne = async (drawn: Case, engine: Engine | null, obstacle: string | null): Promise<void> => {
    const stage = { folder: join(root, String(drawn.seed)), example, engine };
    const outcome =
      obstacle === null
        ? await perform(drawn, stage).catch((error: unknown) => ({ ...nothing, problems: [messageOf(error)] }))
        : { ...nothing, problems: [obstacle] };
    const status = obstacle !== null ? "not run" : outcome.problems.length > 0 ? "failed" : "passed";
    const result = { ...drawn, ...outcome, status } as const;
    console.error(`${results.push(result)}/${cases.length} ${describe(result)}`);
  };

  const others = cases.filter(({ on }) => on !== "docker").values();
  const performOthers = async (): Promise<void> => {
    for (const drawn of others) await performOne(drawn, null, obstacleOf(drawn, isIsolated));
  };
  const performOnDocker = async (some: readonly Case[]): Promise<void> => {
    if (some.length === 0) return;
    const engine = new Engine(join(root, "engine"));
    const obstacle = isIsolated ? await warmUp(engine, root).then(() => null, messageOf) : needsIsolation;
    for (const drawn of some) await performOne(drawn, engine, obstacle);
    await engine.stop();
  };
  await Promise.all([
    performOnDocker(cases.filter(({ on }) => on === "docker")).then(performOthers),
    ...Array.from({ length: parallel - 1 }, performOthers),
  ]);
  return results.sort((a, b) => a.seed - b.seed);
}

/** Why this machine cannot perform a case that needs no engine; null if it can. */
function obstacleOf({ subject, interruption }: Case, isIsolated: boolean): string | null {
  if (traitsOf(subject).system === "etcd" && ["etcd", "python3"].some((program) => findProgram(program) === null))
    return "etcd or python3 is missing: bash docker/prepare.sh --system etcd installs both";
  return interruption === "full disk" && !isIsolated ? needsIsolation : null;
}

/** Shows that runs work on the engine, and builds their images. */
async function warmUp(engine: Engine, root: string): Promise<void> {
  if (findProgram("dockerd") === null) throw new Error("dockerd is missing: bash docker/prepare.sh installs it");
  await engine.start();
  await undisturbed("run", ["run", "--on", "docker"], join(root, "warm-up"), engine.address);
  // `writeProject` builds the image of its services on the engine that this variable names.
  process.env["DOCKER_HOST"] = engine.address;
  mkdirSync(join(root, composeFolder));
  const quick = { "x-minos": { election_timeout: "200ms" } };
  await writeProject(join(root, composeFolder), tinySystem(), nodeNames(3), quick);
  writeUsersFolders(join(root, composeFolder));
  await undisturbed("copies", ["run", ...testedArgs("copies")], join(root, "warm-up"), engine.address);
  await engine.keepImages();
}

/** Writes a second compose file, by which each node keeps its data in a folder of the user. A run must copy these. */
function writeUsersFolders(project: string): void {
  for (const node of nodeNames(3)) {
    mkdirSync(join(project, node));
    writeFileSync(join(project, node, "notes.txt"), "The user needs this file.\n");
  }
  const services = Object.fromEntries(nodeNames(3).map((node) => [node, { volumes: [`./${node}:/data`] }]));
  writeFileSync(join(project, "copies.json"), JSON.stringify({ services }));
}

async function undisturbed(subject: Subject, args: readonly string[], folder: string, engine?: string): Promise<void> {
  prepareFolder(folder, { seed: 0, subject });
  const { end, output } = startMinos([...args, "--plan", "plan.yaml", "--time-limit", "2s"], folder, engine);
  await until(() => end() !== null, 600_000);
  if (end() !== 0 && end() !== 2) throw new Error(`minos ${args.join(" ")} fails without interruption:\n${output()}`);
}

function describe({ status, seed, subject, on, interruption, injected, problems, output }: Result): string {
  const title = `${status}  seed ${seed}  ${subject}${on === null ? "" : ` on ${on}`}: ${injected ?? interruption}`;
  const said = output.split("\n").filter(Boolean).slice(-6);
  const more = [...said.map((line) => `> ${line}`), `rerun: npm run chaos -- --count 1 --seed ${seed}`];
  return [title, ...problems, ...(status === "failed" ? more : [])].join("\n    ");
}

/** A table of passed cases, and what failed or could not run. */
export function summaryOf(results: readonly Result[]): string {
  const share = (some: readonly Result[]): string =>
    some.length === 0 ? "-" : `${some.filter(({ status }) => status === "passed").length} of ${some.length}`;
  const rows = subjects.map((name) => [
    name,
    ...interruptions.map((interruption) =>
      share(results.filter((one) => one.subject === name && one.interruption === interruption)),
    ),
  ]);
  const injected = results.filter((one) => one.injected !== null).length;
  const histories = results.reduce((sum, one) => sum + one.histories, 0);
  const failed = results.filter(({ status }) => status === "failed").map(({ seed }) => seed);
  const obstacles = results.filter(({ status }) => status === "not run").flatMap(({ problems }) => problems);
  return [
    table(["", ...interruptions], rows),
    "",
    `${share(results)} passed; ${injected} hit a living process; ${histories} histories inspected`,
    ...(failed.length > 0 ? [`failed seeds: ${failed.join(", ")}`] : []),
    ...[...new Set(obstacles)].map((why) => `${obstacles.filter((one) => one === why).length} not run: ${why}`),
  ].join("\n");
}
