// minos replay, after the user has changed the program: says whether the violation is gone.
import { retryCase, withGuard, argsOfLoad, type ReplayFile } from "../../campaign/index.js";
import { exitCodes, quoted, type ExitCode, type Plan, type Run } from "../../run/index.js";
import type { Terminal } from "../terminal.js";

export interface Judged {
  /** The run to print. */
  readonly printed: Run;
  readonly exitCode: ExitCode;
  readonly lines: readonly string[];
}

/** `first` is the changed program's run of the recorded plan. `runAndStore` makes and stores another run. */
export async function judgeChanged(
  file: ReplayFile,
  first: Run,
  runAndStore: (plan: Plan) => Promise<Run>,
  terminal: Terminal,
): Promise<Judged> {
  const { plan, verdict } = first;
  const failing = (printed: Run, how: string): Judged => ({
    printed,
    exitCode: exitCodes.violation,
    lines: [`NOT FIXED  ${plan.system} ${how}`],
  });
  if (verdict.valid === false) return failing(first, "still fails this case");
  terminal.err("the recorded timing shows no violation; trying variations of it");
  const retried = await withGuard((tryRun) => retryCase({ ...file, plan }, tryRun));
  if (retried.kind === "violated") {
    const how = retried.isWithoutFaults
      ? "fails a run without faults"
      : `fails this case with another timing: --seed ${retried.plan.seed}`;
    return failing(await runAndStore(retried.plan), how);
  }
  if (retried.kind === "undecided")
    return { printed: first, exitCode: exitCodes.unknown, lines: [`UNKNOWN  ${retried.why}`] };
  const args = file.hunt === undefined ? null : argsOfLoad(file.hunt, "store").map((arg) => quoted(arg));
  const next = args === null ? "hunt again" : `minos hunt ${args.join(" ")}`;
  return { printed: first, exitCode: exitCodes.valid, lines: [`PASSED   ${retried.why}`, `advice   ${next}`] };
}
