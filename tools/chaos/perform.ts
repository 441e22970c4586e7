// Performs one case: starts its subject, interrupts it, and inspects what remains.
import { cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { exitCodes } from "../../run/index.js";
import { createRandom } from "../../common/index.js";
import { composeFolder, isSignal, phases, planOf, type Case } from "./cases.js";
import type { Engine } from "./engine.js";
import { damageOne, diskMiBOf, fillDisk, hasContent, isDraft, pathsIn, textOf } from "./files.js";
import { brokenLists, historiesIn, isNodeData, leftovers, unjudged } from "./inspect.js";
import { commandOf, killAllIn, linesOf, processesIn, send, startMinos, until, type Started } from "./processes.js";

export interface Stage {
  /** The case makes this folder, and removes it. */
  readonly folder: string;
  /** A results folder with a finished campaign. */
  readonly example: string;
  /** No other case uses it meanwhile. */
  readonly engine: Engine | null;
}

export interface Outcome {
  /** What hit the living subject, and when; null if nothing did. */
  readonly injected: string | null;
  readonly problems: readonly string[];
  /** How many stored histories were inspected. */
  readonly histories: number;
  /** The subject's exit code or deadly signal. */
  readonly end: number | string | null;
  readonly output: string;
}

/** Prepares a folder for `startMinos`. */
export function prepareFolder(folder: string, drawn: Pick<Case, "seed" | "subject">): void {
  mkdirSync(join(folder, "tmp"), { recursive: true });
  writeFileSync(join(folder, "plan.yaml"), planOf(drawn));
}

/** If the subject ends before its moment, the case begins again with an earlier one. */
export async function perform(drawn: Case, stage: Stage): Promise<Outcome> {
  const { folder } = stage;
  for (const earlier of [{}, { delayMs: drawn.delayMs % 100 }, { phase: "start" } as const]) {
    mkdirSync(folder);
    const hasDisk = drawn.interruption === "full disk";
    if (hasDisk)
      await linesOf("mount", "-t", "tmpfs", "-o", `size=${diskMiBOf(drawn.subject)}m,mode=700`, "tmpfs", folder);
    try {
      const outcome = await attempt({ ...drawn, ...earlier }, stage);
      if (outcome.injected !== null || outcome.problems.length > 0) return outcome;
    } finally {
      await killAllIn(folder);
      if (hasDisk) await linesOf("umount", "--lazy", folder);
      rmSync(folder, { recursive: true });
    }
  }
  throw new Error("the subject ended three times before it could be interrupted");
}

async function attempt(drawn: Case, stage: Stage): Promise<Outcome> {
  const { folder, engine } = stage;
  const { interruption, hasBug } = drawn;
  const resultsFolder = join(folder, "results");
  prepareFolder(folder, drawn);
  if (interruption === "damaged file")
    cpSync(stage.example, resultsFolder, { recursive: true, verbatimSymlinks: true });
  const old = new Set(pathsIn(resultsFolder));
  // Only a case with the engine uses the compose files and the folders that they mount.
  const project = () => (engine === null ? [] : pathsIn(join(folder, "..", composeFolder)));
  const usersFiles = () => JSON.stringify(project().map((path) => [path, textOf(path)]));
  const before = usersFiles();
  const subject = startMinos(drawn.args, folder, engine?.address);
  const isOver = (): boolean => subject.end() !== null;
  const sign = phases[drawn.phase];
  const showsSign = (path: string): boolean =>
    sign.test(drawn.phase === "fault" && path.endsWith("history.jsonl") ? textOf(path) : path) && hasContent(path);
  const hasBegun = (): boolean =>
    sign.test(subject.output()) || pathsIn(resultsFolder).some((path) => !old.has(path) && showsSign(path));

  const problems: string[] = [];
  if (!(await until(() => isOver() || hasBegun()))) problems.push(`it does not reach the phase ${drawn.phase}`);
  await until(isOver, drawn.delayMs);
  const blow = isOver() || commandOf(subject.pid) === "" ? null : await inject(drawn, subject, stage, old);
  if (!(await until(isOver))) problems.push("it does not end");
  else if (!rightEnds(drawn, blow !== null).includes(subject.end())) problems.push(`it ends with ${subject.end()}`);

  rmSync(join(folder, "filler"), { force: true });
  await engine?.start();
  if (blow !== null && (interruption === "SIGKILL" || interruption === "stopped engine")) {
    const clean = startMinos(["clean"], folder, engine?.address);
    await until(() => clean.end() !== null);
    if (clean.end() !== 0) problems.push(`minos clean ends with ${clean.end()}: ${clean.output()}`);
  }
  // A process needs a moment to notice that its parent is gone.
  await until(() => processesIn(folder).length === 0, 20_000);
  problems.push(...leftovers(folder));
  if (usersFiles() !== before) problems.push("the folder of the compose file has changed");
  await killAllIn(folder);
  problems.push(
    ...((await engine?.sweep()) ?? []).map((name) => `left behind: ${name}`),
    // The lists come first, because a new report repairs a run.
    ...(await brokenLists(resultsFolder)),
    ...(await unjudged(resultsFolder, { hasBug, damaged: blow?.damaged ?? null })),
  );
  const injected = blow && `${blow.what}, ${drawn.delayMs} ms into ${drawn.phase}`;
  return {
    injected,
    problems,
    histories: historiesIn(resultsFolder).length,
    end: subject.end(),
    output: subject.output(),
  };
}

/** Interrupts a living subject. `old` holds the files that it did not write. */
async function inject(
  { seed, subject, interruption }: Case,
  { pid }: Started,
  { folder, engine }: Stage,
  old: ReadonlySet<string>,
): Promise<{ readonly what: string; readonly damaged?: string } | null> {
  const random = createRandom(seed, "strike");
  if (isSignal(interruption)) {
    // A terminal signals the group, and `kill` one process.
    const target = random.pick(["process", "group"]);
    return send(target === "group" ? -pid : pid, interruption) ? { what: `${interruption} to the ${target}` } : null;
  }
  if (interruption === "damaged file") {
    const all = pathsIn(join(folder, "results")).filter(
      (path) => hasContent(path) && !isNodeData(path) && !isDraft(path),
    );
    const fresh = all.filter((path) => !old.has(path));
    const { path, how } = damageOne(fresh.length > 0 ? fresh : all, random);
    return { what: `${relative(folder, path)} ${how}`, damaged: path };
  }
  if (interruption === "full disk") fillDisk(join(folder, "filler"), diskMiBOf(subject));
  else if (engine === null) throw new Error("there is no engine to stop");
  else await engine.stop();
  return { what: interruption };
}

/** No interruption justifies an accusation, and no signal justifies a crash. */
function rightEnds({ interruption, hasBug }: Case, wasInjected: boolean): readonly Outcome["end"][] {
  const verdicts = [exitCodes.valid, exitCodes.unknown, ...(hasBug ? [exitCodes.violation] : [])];
  if (!wasInjected) return verdicts;
  return [...verdicts, ...(isSignal(interruption) ? [interruption] : [exitCodes.usage, exitCodes.crash])];
}
