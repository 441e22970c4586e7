// Adds the seed of a run, the path of its report and the command that repeats it to the message of a failing test.
import type { TaskMeta } from "vitest";
import { quoted } from "../../run/index.js";

/** Describes the run behind a test. Reporters find it in `meta.minos`. */
export interface RunAttachment {
  /** The seed from which the run drew its random choices. */
  readonly seed: number;
  /** The path of the HTML report, or null if the run ended before one was written. */
  readonly report: string | null;
  /** The command that repeats the run, from the tests' working directory. */
  readonly again: string;
}

declare module "vitest" {
  interface TaskMeta {
    minos?: RunAttachment;
  }
}

/** The lines with the seed, the report and the command, for the end of an error's message. */
export function attachmentLines({ seed, report, again }: RunAttachment): readonly string[] {
  return [`seed     ${seed}`, `report   ${report ?? "none was written"}`, `rerun    ${again}`];
}

interface AttachableTask {
  readonly meta: TaskMeta;
  readonly result?: { readonly errors?: { message: string; stack?: string }[] | undefined } | undefined;
}

/** Stores the attachment in a test's `meta`, and appends it to the test's first error, if it has one. */
export function attachToFailure(task: AttachableTask, attachment: RunAttachment): void {
  task.meta.minos = attachment;
  const [error] = task.result?.errors ?? [];
  if (error === undefined) return;
  error.message = [error.message, "", ...attachmentLines(attachment)].join("\n");
}

/** Escapes and quotes a test's name for `vitest -t`. */
export function quotedPattern(name: string): string {
  return quoted(name.replaceAll(/[\\^$.*+?()[\]{}|]/g, "\\$&"));
}
