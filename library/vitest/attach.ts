// Adds a run's seed, report and repeat command to a failing test.
import type { TaskMeta } from "vitest";
import { quoted } from "../../run/index.js";

/** Describes the run behind a test. Reporters find it in `meta.minos`. */
export interface RunAttachment {
  readonly seed: number;
  /** Null: the run ended before there was one. */
  readonly report: string | null;
  /** The command that repeats the run, from the tests' working directory. */
  readonly again: string;
}

declare module "vitest" {
  interface TaskMeta {
    minos?: RunAttachment;
  }
}

/** Three lines for the end of a message. */
export function attachmentLines({ seed, report, again }: RunAttachment): readonly string[] {
  return [`seed     ${seed}`, `report   ${report ?? "none was written"}`, `rerun    ${again}`];
}

interface AttachableTask {
  readonly meta: TaskMeta;
  readonly result?: { readonly errors?: { message: string; stack?: string }[] | undefined } | undefined;
}

/** Appends the attachment to a failed test's first error. */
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
