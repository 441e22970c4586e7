// Runs a guest alone, on a queue of events.
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { onTestFinished } from "vitest";
import { nodeNames } from "../../../../cluster/index.js";
import { createRandom } from "../../../../common/index.js";
import { EventQueue } from "../../../simulation/index.js";
import { createDisks, guestProgramOf, startGuest, type Guest, type GuestDisk, type GuestEnd } from "../index.js";

/** CommonJS, or files by their paths with the main one first. */
export type Code = string | Readonly<Record<string, string>>;

/** Returns the main file. */
export function writeProgram(code: Code): string {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), "minos-guest-")));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const files = typeof code === "string" ? { "main.cjs": code } : code;
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  return join(folder, Object.keys(files)[0] ?? "");
}

export const twoDisks = () => [...createDisks(nodeNames(2)).values()] as [GuestDisk, GuestDisk];

export interface Setting {
  readonly seed?: number;
  readonly disk?: GuestDisk;
  /** What happens to the guest, by the millisecond. */
  readonly atMs?: Readonly<Record<number, (guest: Guest) => void>>;
}

/** One incarnation of at most a minute. `timesMs` has the whole millisecond of each piece of output. */
export async function live(file: string, { seed = 1, disk = twoDisks()[0], atMs = {} }: Setting = {}) {
  const clock = new EventQueue();
  const seen = { output: "", errors: "", timesMs: [] as number[], end: null as GuestEnd | null };
  const guest = startGuest({
    program: guestProgramOf([process.execPath, file]),
    disk,
    clock,
    random: createRandom(seed),
    onOutput(text) {
      seen.output += text;
      seen.timesMs.push(Math.floor(clock.nowNs / 1e6));
    },
    onError: (text) => {
      seen.errors += text;
    },
    onEnd: (end) => {
      seen.end = end;
    },
  });
  for (const [timeMs, act] of Object.entries(atMs)) clock.at(Number(timeMs) * 1e6, () => act(guest));
  await new Promise<void>((resolve) =>
    setImmediate(() => {
      while ((clock.nextNs ?? Infinity) < 60e9) clock.step();
      resolve();
    }),
  );
  guest.kill();
  return seen;
}
