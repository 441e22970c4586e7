// Runs the built `minos` command in its own process and folder, and captures the result.
import { spawn, type ChildProcess } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { onTestFinished, vi } from "vitest";
import { useOwnRegistry } from "../../cluster/local/testing/own-registry.js";

const program = resolve("dist/cli/main.js");
/** A failed test shows this many characters of each output of its commands, so that one run explains the failure. */
const shownLength = 3_000;
const stopTimeoutMs = 60_000;

export interface Ended {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly out: string;
  readonly err: string;
}

export interface Started {
  readonly child: ChildProcess;
  readonly ended: Promise<Ended>;
  /** What was written so far. */
  readonly err: () => string;
  /** Resolves when standard error matches; rejects when the process ends before. */
  errMatches(pattern: RegExp): Promise<RegExpExecArray>;
}

/** A folder of the test's own, removed at its end. */
export function temporaryFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "minos-e2e-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Isolates a test that runs a cleanup from the runs and images of other tests. */
export function isolateCleaning(): void {
  useOwnRegistry();
  vi.stubEnv("DOCKER_HOST", "unix:///nowhere/docker.sock");
}

export interface StartOptions {
  readonly cwd: string;
  readonly environment?: Readonly<Record<string, string>>;
  /** Default: the one that was built here. */
  readonly program?: string;
  /** The user and group to run as. It needs root. */
  readonly uid?: number;
  /** A command that runs Node.js in its own place, such as `setpriv` with its options. */
  readonly wrapper?: readonly string[];
}

export function startMinos(args: readonly string[], options: StartOptions): Started {
  const { CI: _ci, ...inherited } = process.env;
  const [file, ...prefix] = [...(options.wrapper ?? []), process.execPath];
  const child = spawn(file, [...prefix, options.program ?? program, ...args], {
    cwd: options.cwd,
    uid: options.uid,
    gid: options.uid,
    env: { ...inherited, NO_COLOR: "1", MINOS_COMMAND: "minos", ...options.environment },
    stdio: ["ignore", "pipe", "pipe"],
  });
  let out = "";
  let err = "";
  const listeners = new Set<() => void>();
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    out += text;
  });
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    err += text;
    for (const listener of listeners) listener();
  });
  const ended = new Promise<Ended>((done, fail) => {
    child.once("error", fail);
    child.once("close", (code, signal) => done({ code, signal, out, err }));
  });
  onTestFinished(async ({ task }) => {
    const hasFailed = task.result?.state === "fail";
    if (hasFailed) console.error(`minos ${args.join(" ")}\n${err.slice(-shownLength)}${out.slice(0, shownLength)}`);

    // A failed test may have left a cluster under load. SIGKILL would leave its nodes running beside all later tests.
    child.kill(hasFailed ? "SIGTERM" : "SIGKILL");
    const timer = setTimeout(() => child.kill("SIGKILL"), stopTimeoutMs);
    await ended.catch(() => undefined);
    clearTimeout(timer);
  });
  return {
    child,
    ended,
    err: () => err,
    errMatches: (pattern) =>
      new Promise((done, fail) => {
        const check = (): void => {
          const match = pattern.exec(err);
          if (match === null) return;
          listeners.delete(check);
          done(match);
        };
        listeners.add(check);
        check();
        void ended.then(() => fail(new Error(`minos ended before it said ${String(pattern)}; it said:\n${err}`)), fail);
      }),
  };
}

export function minos(args: readonly string[], options: StartOptions): Promise<Ended> {
  return startMinos(args, options).ended;
}

/** The one document of `--json`. */
export function documentOf(ended: Pick<Ended, "out" | "err">): Record<string, unknown> {
  try {
    return JSON.parse(ended.out) as Record<string, unknown>;
  } catch {
    throw new Error(`no JSON document on standard output, but:\n${ended.out}\nstandard error:\n${ended.err}`);
  }
}

/** The directory that a run names in its first lines. */
export async function runDirectoryOf(started: Started): Promise<string> {
  const match = await started.errMatches(/run (\S+) in (\S+)/);
  return match[2] ?? "";
}

/** Pids of live processes whose command line holds the text. */
export function processesWith(text: string): readonly number[] {
  return readdirSync("/proc").flatMap((name) => {
    if (!/^\d+$/.test(name)) return [];
    try {
      const commandLine = readFileSync(`/proc/${name}/cmdline`, "utf8").replaceAll("\0", " ");
      return commandLine.includes(text) && Number(name) !== process.pid ? [Number(name)] : [];
    } catch {
      return [];
    }
  });
}

/** The limits that keep a run from counting as starved beside other tests. All its other requirements stay. */
export const anyLag = { max_runner_lag_ms: 10_000, max_runner_lag_p99_ms: 10_000 };

/**
 * Low minimums, so that a run gets a verdict on a busy machine. For tests that ignore test strength.
 */
export const lenientRequirements = {
  max_info_share: 1,
  completed_operations: 1,
  operations_per_node: 1,
  ...anyLag,
};

/** The options that give a run or a campaign these fields of a plan. The requirements are lenient by default. */
export function lenientPlan(fields: Readonly<Record<string, unknown>> = {}): readonly string[] {
  const file = join(temporaryFolder(), "lenient.json");
  writeFileSync(file, JSON.stringify({ requirements: lenientRequirements, ...fields }));
  return ["--plan", file];
}
