// Performs `minos run` with some build, and measures it from outside.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { createReadStream, existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Verdict } from "../../checker/index.js";
import { machineBusyS, watchHelpers } from "./processor.js";

/** What a history says about its load. The final reads are not part of it. */
interface Load {
  readonly operations: number;
  readonly ok: number;
  readonly fail: number;
  readonly loadS: number;
  /** Operations a second in the later half of them, when the code is compiled. */
  readonly warmPerS: number;
}

export interface MeasuredRun extends Load {
  /** `valid`, `invalid`, `unknown` or `no verdict`. */
  readonly verdict: string;
  /** The first violation's class, the first unknown reason's code, or how the run failed; null if it is valid. */
  readonly why: string | null;
  /** From the command's start to its exit. */
  readonly wallS: number;
  /** From the end of the load to the exit; null if the load never began. */
  readonly afterLoadS: number | null;
  /** Processor time of the runner with all its threads; null if it died. */
  readonly runnerS: number | null;
  /** Processor time of its proxy and other helpers, by name. */
  readonly helpersS: Readonly<Record<string, number>>;
  readonly machineS: number;
  /** The runner's most resident memory; null if it died. */
  readonly peakBytes: number | null;
}

/** The time of one in so many calls is kept. */
const markEvery = 256;
const keptErrorCharacters = 64 * 1024;

const readJson = (path: string): unknown => (existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : null);

/** Runs the build in `checkout`, kills it after `capMs`, and removes the run's folder. Rejects if `signal` aborts. */
export async function measureRun(
  checkout: string,
  args: readonly string[],
  capMs: number,
  signal: AbortSignal,
): Promise<MeasuredRun> {
  const resultsFolder = mkdtempSync(join(tmpdir(), "minos-harness-"));
  try {
    const main = join(checkout, "dist/cli/main.js");
    const results = ["--results", resultsFolder];
    const usageFile = join(resultsFolder, "usage.json");
    const atExit = new URL(`at-exit.mjs?to=${encodeURIComponent(usageFile)}`, import.meta.url);
    const busyS = machineBusyS();
    const startMs = Date.now();
    // Not in NODE_OPTIONS, which the runner's children would inherit.
    const child = spawn(process.execPath, ["--import", atExit.href, main, "run", ...args, ...results], {
      stdio: ["ignore", "ignore", "pipe"],
      timeout: capMs,
      killSignal: "SIGKILL",
    });
    const interrupt = (): void => void child.kill("SIGTERM");
    signal.addEventListener("abort", interrupt);
    let errors = "";
    child.stderr.setEncoding("utf8").on("data", (text: string) => {
      errors = (errors + text).slice(-keptErrorCharacters);
    });
    const helpers = watchHelpers(child.pid ?? 0);
    await once(child, "close");
    const endMs = Date.now();
    const helpersS = helpers();
    const machineS = machineBusyS() - busyS;
    signal.removeEventListener("abort", interrupt);
    // A runner that died has left its nodes.
    if (child.signalCode !== null) spawnSync(process.execPath, [main, "clean"], { timeout: 60_000 });
    signal.throwIfAborted();

    const inRun = (name: string): string => join(resultsFolder, "latest", name);
    const usage = readJson(usageFile) as { readonly processorS: number; readonly peakBytes: number } | null;
    const environment = readJson(inRun("environment.json")) as { readonly clock_zero_unix_ms?: number | null } | null;
    const zeroMs = environment?.clock_zero_unix_ms ?? null;
    // A run that fails at its report has not finished.
    const verdict = existsSync(inRun("report.html")) ? (readJson(inRun("verdict.json")) as Verdict | null) : null;
    const { endNs, ...load } = await readLoad(inRun("history.jsonl"));
    const failure =
      endMs - startMs >= capMs
        ? `killed after ${capMs / 1000} s`
        : (lastComplaint(errors) ?? `ended with ${child.signalCode ?? child.exitCode}`);
    return {
      ...load,
      ...(verdict === null ? { verdict: "no verdict", why: failure } : describeVerdict(verdict)),
      wallS: (endMs - startMs) / 1000,
      afterLoadS: zeroMs === null ? null : (endMs - zeroMs - endNs / 1e6) / 1000,
      runnerS: usage?.processorS ?? null,
      helpersS,
      machineS,
      peakBytes: usage?.peakBytes ?? null,
    };
  } finally {
    rmSync(resultsFolder, { recursive: true, force: true });
  }
}

/** The message of Minos or of V8, without the folders of this machine. */
function lastComplaint(errors: string): string | null {
  const [, message] = [...errors.matchAll(/^(?:minos|FATAL ERROR|error): (.*)/gm)].at(-1) ?? [];
  return message?.replaceAll(/(?<=^|[\s'"])\/\S*\//g, "") ?? null;
}

function describeVerdict({ valid, violations, unknown }: Verdict): Pick<MeasuredRun, "verdict" | "why"> {
  if (valid === true) return { verdict: "valid", why: null };
  if (valid === false) return { verdict: "invalid", why: violations[0]?.class ?? null };
  return { verdict: "unknown", why: unknown[0]?.code ?? null };
}

/** Looks only at the start of each line, because a history can have gigabytes. A load that was cut short ends with its last line. */
async function readLoad(path: string): Promise<Load & { readonly endNs: number }> {
  const timeOf = (line: string): number => Number(/"time":(\d+)/.exec(line)?.[1] ?? 0);
  let operations = 0;
  let ok = 0;
  let fail = 0;
  let startNs = 0;
  let last = "";
  let rest = "";
  const marksNs: number[] = [];
  const pieces = existsSync(path) ? createReadStream(path, { encoding: "latin1", highWaterMark: 2 ** 19 }) : [];
  reading: for await (const piece of pieces as AsyncIterable<string>) {
    const lines = (rest + piece).split("\n");
    rest = lines.pop() ?? "";
    for (last of lines) {
      if (last.startsWith('{"type":"invoke"')) {
        if (operations++ % markEvery === 0) marksNs.push(timeOf(last));
      } else if (last.startsWith('{"type":"ok"')) ok += 1;
      else if (last.startsWith('{"type":"fail"')) fail += 1;
      else if (last.startsWith('{"type":"phase"')) {
        const { phase } = JSON.parse(last) as { readonly phase: string };
        if (phase === "load") startNs = timeOf(last);
        if (phase === "final-read") break reading;
      }
    }
  }
  const endNs = timeOf(last);
  const middle = Math.floor(marksNs.length / 2);
  const warmPerS = (1e9 * (operations - middle * markEvery)) / (endNs - (marksNs[middle] ?? 0));
  return { operations, ok, fail, loadS: (endNs - startNs) / 1e9, warmPerS, endNs };
}
