// How the storage code works on its folder, which is real (`real-files.ts`) or simulated. A simulation cannot control
// when promises continue, so this code does not use `async`. Instead, work on files is a generator that yields each
// slow call, such as an fdatasync, and is resumed when the call is done:
//
//   writeWhole(files, name, bytes, 0);
//   yield { call: "fdatasync", name };
//
// `runNow` runs such work blocking, and `Background` runs it with callbacks.
import type { Files, SlowCall } from "../../../cluster/index.js";
import { messageOf } from "../message-of.js";

export type { Files };

/** Work on files. It yields each call that must wait for the disk, and goes on when that is done. */
export type Steps<Result = void> = Generator<SlowCall, Result, void>;

/** Syncs the folder itself, which makes new, renamed and deleted names durable. */
export const syncFolder: SlowCall = { call: "fdatasync", name: "." };

/** One sync covers at most about this much of a new file, so that commits do not wait long behind it. */
export const chunkBytes = 1024 * 1024;

/** Writes all the bytes. A single write may take only some of them. */
export function writeWhole(files: Files, name: string, bytes: Uint8Array, position: number): void {
  let done = 0;
  while (done < bytes.length) done += files.write(name, done === 0 ? bytes : bytes.subarray(done), position + done);
}

/** Runs the work, and blocks until it is done. Only a node that is starting may do that. */
export function runNow(files: Files, steps: Steps): void {
  for (const call of steps) files.now(call);
}

/**
 * Runs work without blocking. The first error ends all work for good, because after a failed write or sync nobody knows
 * what the page cache and the disk hold.
 */
export class Background {
  /** Once this is true, no work is started or resumed. */
  stopped = false;
  /** Called with the first error. */
  failed: (error: Error) => void = () => undefined;

  constructor(private readonly files: Files) {}

  /** Runs the work up to its next slow call, starts that call, and goes on when it is done. */
  run(steps: Steps): void {
    if (this.stopped) return;

    let step: IteratorResult<SlowCall, void>;
    try {
      step = steps.next();
    } catch (error) {
      return this.#fail("write", error);
    }

    if (step.done === true) return;
    const { call } = step.value;
    this.files.later(step.value, (error) => {
      if (error === null) this.run(steps);
      else this.#fail(call, error);
    });
  }

  /** Stops all work, and reports the error. `what` names the call that failed, such as "write". */
  #fail(what: string, error: unknown): void {
    if (this.stopped) return;
    this.stopped = true;
    this.failed(new Error(`the disk failed: ${what}: ${messageOf(error)}`, { cause: error }));
  }
}

/** The numbers of the files that are named by digits and this ending, lowest first. "00000007.wal" gives 7. */
export function numbersOf(names: readonly string[], ending: string): number[] {
  return names
    .filter((name) => name.endsWith(ending) && /^\d+\.\w+$/.test(name))
    .map((name) => Number.parseInt(name, 10))
    .sort((a, b) => a - b);
}
