// Starts each run in its own process, so that its GC, crash or checker cannot delay other runs.
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import type { Coverage } from "../../run/coverage.js";
import type { MachineLoad } from "../../run/machine-load.js";
import type { SeenViolation } from "../batch/run-summary.js";
import { frozenNote } from "../../run/frozen-note.js";
import { exitCodeOf, exitCodes, type ExitCode } from "../../run/exit-code.js";
import { cellFlags, type Cell } from "./matrix.js";
import type { Parallel } from "../batch/parallel.js";

/** The fields of a run's `--json` output that a campaign reads. */
export interface RunDocument {
  readonly valid?: boolean | "unknown";
  readonly summary?: string;
  readonly seed?: number;
  readonly report?: string;
  readonly counts?: { readonly ok: number; readonly fail: number; readonly info: number };
  readonly violations?: readonly SeenViolation[];
  readonly unknown?: readonly { readonly code: string; readonly sentence: string }[];
  readonly coverage?: Coverage;
  readonly machine?: MachineLoad;
  readonly error?: { readonly code?: string; readonly message: string };
  readonly [more: string]: unknown;
}

export interface CellResult {
  readonly cell: Cell;
  readonly exitCode: ExitCode;
  /** Null when the run's process printed no document: it crashed. */
  readonly document: RunDocument | null;
  readonly durationMs: number;
  readonly stderrTail: string;
}

export interface RunCellsOptions {
  readonly cells: readonly Cell[];
  readonly parallel: Parallel;
  /** The `minos` program's file. */
  readonly program: string;
  /** Flags that a run gets beside its cell's. */
  readonly flags: (cell: Cell) => readonly string[];
  /** Called when a run's process has ended. Returns the result that counts. */
  readonly collect?: (result: CellResult) => CellResult;
  readonly signal: AbortSignal;
  /** False: start no more runs, and let current ones finish. */
  mayStart?(): boolean;
  onStart?(cell: Cell, pid: number): void;
  onResult(result: CellResult, done: number): void;
  /** Receives a run's lines about frozen nodes at once, while the user can inspect them. */
  onFrozen?(cell: Cell, line: string): void;
}

const tailLength = 4000;

/** Node.js arguments for a child process. It inherits our flags, such as a loader. */
export function programWords(program: string): readonly string[] {
  // The debugger's port is already in use.
  return [...process.execArgv.filter((flag) => !flag.startsWith("--inspect")), program];
}

/** How often to check for free resources. */
const lookAgainMs = 1_000;

/** Runs the cells in order, as `parallel` allows. An abort ends current runs cleanly. */
export async function runCells(options: RunCellsOptions): Promise<readonly CellResult[]> {
  const { cells, parallel, signal } = options;
  const results: CellResult[] = [];
  const underWay = new Set<Promise<void>>();
  let next = 0;
  const upNext = (): Cell | undefined =>
    signal.aborted || next >= cells.length || options.mayStart?.() === false ? undefined : cells[next];
  const begin = (cell: Cell): void => {
    const run = runCell(cell, options).then((ended) => {
      const result = options.collect?.(ended) ?? ended;
      underWay.delete(run);
      results.push(result);
      parallel.ended(result.document);
      options.onResult(result, results.length);
    });
    underWay.add(run);
  };
  for (;;) {
    const cell = upNext();
    if (cell !== undefined && parallel.allows(underWay.size)) {
      next += 1;
      begin(cell);
    } else if (underWay.size > 0) await anyEnd(underWay);
    else if (cell === undefined) return results;
    else throw new Error("invariant: one run is always allowed");
  }
}

async function anyEnd(underWay: ReadonlySet<Promise<void>>): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  const again = new Promise<void>((resolve) => (timer = setTimeout(resolve, lookAgainMs)));
  try {
    await Promise.race([...underWay, again]);
  } finally {
    clearTimeout(timer);
  }
}

function runCell(cell: Cell, { program, flags, signal, onStart, onFrozen }: RunCellsOptions): Promise<CellResult> {
  const startedMs = performance.now();
  const words = [...programWords(program), "run", ...flags(cell), ...cellFlags(cell), "--json"];
  return new Promise((resolve) => {
    // In a separate process group, the child gets Ctrl-C only once, from us.
    // If we die, its channel closes, and it ends as after Ctrl-C.
    const child = spawn(process.execPath, words, { stdio: ["ignore", "pipe", "pipe", "ipc"], detached: true });
    if (child.pid !== undefined) onStart?.(cell, child.pid);
    let out = "";
    let err = "";
    child.stdout?.setEncoding("utf8").on("data", (text: string) => (out += text));
    child.stderr?.setEncoding("utf8").on("data", (text: string) => (err = (err + text).slice(-tailLength)));
    if (onFrozen !== undefined && child.stderr !== null)
      createInterface({ input: child.stderr }).on("line", (line) => {
        if (line.startsWith(frozenNote)) onFrozen(cell, line);
      });
    const onAbort = (): void => void child.kill("SIGINT");
    signal.addEventListener("abort", onAbort, { once: true });
    const end = (code: number | null): void => {
      signal.removeEventListener("abort", onAbort);
      const document = parseDocument(out);
      const exitCode = knownCode(code, document);
      resolve({ cell, exitCode, document, durationMs: performance.now() - startedMs, stderrTail: err });
    };
    child.once("error", (error) => {
      err += String(error);
      end(null);
    });
    child.once("close", (code) => end(code));
  });
}

export function parseDocument(text: string): RunDocument | null {
  try {
    return JSON.parse(text) as RunDocument;
  } catch {
    return null;
  }
}

/** The run's exit code. A missing document, or a code that contradicts it, means a crash. */
function knownCode(code: number | null, document: RunDocument | null): ExitCode {
  if (document === null) return exitCodes.crash;
  const expected = document.valid === undefined ? null : exitCodeOf({ ...document, valid: document.valid });
  if (expected !== null && code !== expected) return exitCodes.crash;
  const known = Object.values(exitCodes).find((one) => one === code);
  // Without a verdict only usage and crash can be meant.
  return known === undefined || (expected === null && known < exitCodes.usage) ? exitCodes.crash : known;
}
