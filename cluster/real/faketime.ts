// Finds libfaketime, and makes it safe to load. Minos wants only a wrong time of day, but the library
// also changes sleeps and timers. The scripts `findings/faketime-*.sh` show the harm.
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { promisify } from "node:util";
import { messageOf } from "../../history/index.js";
import { scriptText } from "../common/script-text.js";

const places = ["/usr/local/lib", "/usr/lib", "/usr/lib64"].flatMap((root) =>
  ["x86_64-linux-gnu/", "aarch64-linux-gnu/", ""].map((place) => `${root}/${place}faketime/libfaketimeMT.so.1`),
);

/** The library on this machine; null where it is not installed. One that the user has built comes first. */
export function findFaketime(): string | null {
  if (process.platform !== "linux") return null;
  return places.find((path) => existsSync(path)) ?? null;
}

export const installFaketime =
  process.platform !== "linux"
    ? "Minos can change the clock of a process only on Linux; use --on simulation"
    : "libfaketime is not installed (on Debian: apt-get install libfaketime), and the machine's clock is never touched";

/** The variables that make a process load the library, and read its offset from a file at each reading. */
export const faketimeEnvironment = (library: string, offsetFile: string): Readonly<Record<string, string>> => ({
  LD_PRELOAD: library,
  FAKETIME_TIMESTAMP_FILE: offsetFile,
  FAKETIME_NO_CACHE: "1",
  FAKETIME_DONT_FAKE_MONOTONIC: "1",
  // With this "fix", each timed wait on the monotonic clock returns at once, as in Java.
  FAKETIME_FORCE_MONOTONIC_FIX: "0",
  FAKETIME_DISABLE_SHM: "1",
});

/**
 * The library takes each deadline of these functions for a time of day, though programs mostly give
 * them one of the monotonic clock. While a clock is moved, such a timer fires at once or never.
 */
const timers = ["timerfd_settime", "timerfd_gettime", "timer_settime", "timer_gettime"];

/**
 * A copy of the library that leaves these functions to the C library. No setting does that, so the
 * copy exports them under other names.
 */
export function harmless(library: Buffer): Buffer {
  const copy = Buffer.from(library);
  // Versions before 0.9.11 lack this setting. They also spoil `clock_nanosleep`, and so Python's `time.sleep`.
  const isOld = !copy.includes("FAKETIME_DISABLE_SHM");
  for (const name of isOld ? [...timers, "clock_nanosleep"] : timers) {
    // The names of symbols precede all other texts of the file.
    const at = copy.indexOf(`${name}\0`);
    if (at !== -1) copy.write("X", at);
  }
  // Only an invalid name keeps them from making shared memory. That would outlive a killed node, and
  // end a node that becomes another user.
  const semaphore = copy.indexOf("/faketime_sem_%ld");
  if (isOld && semaphore !== -1) copy.write("/faketime/", semaphore);
  return copy;
}

/** A sound timed wait needs fewer than ten reads. */
const maxReads = 40;

/** Tries the library in a process of Node.js. Returns how it would harm a node, or null. */
export async function harmOf(environment: Readonly<Record<string, string>>): Promise<string | null> {
  try {
    const options = { env: environment, timeout: 30_000, killSignal: "SIGKILL" } as const;
    const timedWait = scriptText("cluster/scripts/timed-wait.cjs");
    const { stdout, stderr } = await promisify(execFile)(process.execPath, ["-e", timedWait], options);
    if (stderr.includes("LD_PRELOAD")) return `it cannot be loaded: ${stderr.trim()}`;
    return Number(stdout) <= maxReads ? null : "with it, a timed wait returns at once";
  } catch (error) {
    return `with it, a program fails or hangs: ${messageOf(error).trim().split("\n").at(-1)}`;
  }
}
