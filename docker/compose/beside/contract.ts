// What the launcher (launch.ts) and the first program of its container (entry.ts) agree on.
//
// The launcher writes lines to the container's input: first `start` with a `Start` in JSON, and later `interrupt` for a
// Ctrl-C. The input closes when the launcher ends in any way.

export const startPrefix = "start ";
export const interruptLine = "interrupt";

/** Where an engine usually listens, and where the container finds its socket. */
export const defaultSocket = "/var/run/docker.sock";

/** The command. This is not part of the container's settings, because `docker inspect` would show its secrets. */
export interface Start {
  readonly args: readonly string[];
  readonly cwd: string;
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly user: { readonly uid: number; readonly gid: number; readonly groups: readonly number[] };
  readonly umask: number;
  /** The folder for temporary files and caches. */
  readonly ownFolder: string;
}
