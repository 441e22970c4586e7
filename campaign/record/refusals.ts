// A worker that is refused leaves a note in `refused/`, under the number of its shard. The last step
// then stops waiting and gives no verdict: the records may be those of another job with that name.
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { namesIn } from "../../cluster/index.js";
import { DamagedFile, makeFolder, orDamage, readStoredText, UsageError, writeText } from "../../run/index.js";
import type { Shard } from "./shards.js";

/** The script for Swarm writes here too. */
export const refusalsName = "refused";

/** An error that has left its note. */
export class Refusal extends UsageError {}

/** Leaves the note, if the folder takes it, and returns the error to throw. */
export function refuse(directory: string, index: number, { message, hint }: Pick<UsageError, "message" | "hint">) {
  try {
    makeFolder(join(directory, refusalsName));
    writeText(join(directory, refusalsName, String(index)), [message, hint ?? []].flat().join("; "));
  } catch {
    // The worker's own error says more than this one.
  }
  return new Refusal(message, hint ?? undefined);
}

/** A worker of this shard was accepted after all. */
export function forgetRefusal(directory: string, { index }: Shard): void {
  const note = join(directory, refusalsName, String(index));
  if (existsSync(note)) rmSync(note, { force: true });
}

/** Throws UsageError with the message of a refused worker. */
export function assertNoWorkerRejected(directory: string): void {
  const notes = join(directory, refusalsName);
  const name = namesIn(notes).find((one) => /^\d+$/.test(one));
  if (name === undefined) return;
  const said = orDamage(() => readStoredText(join(notes, name)).trim());
  throw new UsageError(
    `there is no verdict, because the worker of shard ${name} was refused: ${said instanceof DamagedFile ? said.message : said}`,
    `remove the cause, and start the job under a new name. To merge the runs that are there, delete ${notes}`,
  );
}
