// Takes from a local node the rights that it does not need. At best, the node runs as the user `nobody`, without
// Linux capabilities, and with mounts and shared memory of its own. Not every machine allows all that. So Minos tries
// the methods from the strictest down, and takes the first under which the node can still reach its files.
// docs/security.md says what each method protects.
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { chmod, stat } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { messageOf, scriptText } from "../../common/index.js";
import { ClusterError, findProgram, hasCapability, type Launch, type System } from "../index.js";
import { changeOwner } from "./disk.js";
import { filesOf, sharedMemory, viewSteps } from "./view.js";

export interface Confinement {
  /** The arguments to put before a command. Each program in them replaces itself by the next, so the pid stays. */
  readonly args: readonly string[];
  /** The id of the node's user and group, or null if Minos is not root, and the node runs as Minos' user. */
  readonly user: number | null;
  /** Replaces the variables that would lead to the folders of Minos' user. */
  readonly environment: Readonly<Record<string, string>>;
  /** What the user should know, if the node keeps more rights than usual. */
  readonly warning: string | null;
}

export interface ConfineOptions {
  /**
   * What the system asks for. With `never-root`, the node must not run as root. With `if-possible`, it may run as root
   * without capabilities, as the last resort.
   */
  readonly level: NonNullable<System["confined"]>;
  readonly launch: Launch;
  /** The node's folder, `<run>/nodes/<n>`, in which `data` must exist already. */
  readonly directory: string;
  /** The path by which Minos reaches `data`, which differs if the node has a disk of its own. */
  readonly dataDirectory: string;
  /** Arguments to put before a command, which run it in the mount namespace of the node's disk. Empty without one. */
  readonly enter: readonly string[];
}

/** One way to confine a node. */
interface Method {
  /** The id of the node's user and group, or null to keep Minos' user. */
  readonly user: number | null;
  /** Whether the node gets its own mounts and its own System V shared memory. */
  readonly isIsolated: boolean;
}

/** The id of the user and the group without rights. PostgreSQL needs a user that /etc/passwd knows. */
const nobody = 65_534;
const checkTimeoutMs = 30_000;

const pathOf = (name: string): string => findProgram(name) ?? name;

/**
 * Finds the strictest method that works. If none does, the node keeps the rights of Minos. For a Minos that runs as
 * root, that would be too dangerous, so this throws ClusterError instead.
 */
export async function confine(options: ConfineOptions): Promise<Confinement> {
  const { level, launch, directory, dataDirectory, enter } = options;
  const data = join(directory, "data");
  const unconfined = { args: [], user: null, environment: { HOME: data, TMPDIR: data }, warning: null };
  if (process.platform !== "linux") return unconfined;

  const isRoot = process.getuid?.() === 0;
  // The user `nobody` must be able to pass through the node's folder, so all users get the right to enter it.
  if (isRoot) await chmod(directory, (await stat(directory)).mode | 0o001);
  const files = filesOf(launch);
  const checkAccess = ["/bin/sh", "-c", scriptText("cluster/scripts/check-access.sh"), "sh", data, ...files];

  // The reason why the node does not run as `nobody`. This first value applies if `usersToTry` leaves that user out.
  let obstacle = "this root lacks CAP_SYS_PTRACE, as in most containers";
  for (const user of usersToTry(level, isRoot)) {
    try {
      if (user !== null) await changeOwner(dataDirectory, user);
    } catch (error) {
      if (user === nobody) obstacle = `its data cannot be given to user ${user}: ${messageOf(error)}`;
      continue;
    }

    for (const isIsolated of existsSync(sharedMemory) ? [true, false] : [false]) {
      const args = argsOf({ user, isIsolated }, directory, files);
      const failure = await failureOf([...enter, ...args, ...checkAccess]);
      if (failure === null) {
        const environment = { HOME: data, TMPDIR: isIsolated ? sharedMemory : data };
        const warning =
          user === 0 ? `nodes run as root without capabilities, and not as user ${nobody}: ${obstacle}` : null;
        return { args, user, environment, warning };
      }
      if (user === nobody) obstacle = failure;
    }
  }

  if (!isRoot) return unconfined;
  throw new ClusterError(
    `Minos runs as root, and cannot start the nodes without root's rights: ${obstacle}`,
    "run Minos as an ordinary user; or install util-linux, and pass --results a folder that all users can access",
  );
}

/** Returns the ids of the users as which a node may run, the best first. 0 is root, and null is Minos' own user. */
function usersToTry(level: ConfineOptions["level"], isRoot: boolean): readonly (number | null)[] {
  if (!isRoot) return [null];
  if (level === "never-root") return [nobody];
  // Without this capability, Minos could not see the sockets of another user's processes, so the node must stay root.
  return hasCapability("SYS_PTRACE") ? [nobody, 0] : [0];
}

/** Runs a command. Returns null if it succeeds, and otherwise the last line of its output. */
async function failureOf([file = "", ...args]: readonly string[]): Promise<string | null> {
  try {
    await promisify(execFile)(file, args, { timeout: checkTimeoutMs, killSignal: "SIGKILL" });
    return null;
  } catch (error) {
    const { stdout = "", stderr = "", signal } = error as { stdout?: string; stderr?: string; signal?: string };
    // Ctrl-C reaches this child too. That must not count as a failure of the method, or Minos would choose a weaker
    // one.
    if (typeof signal === "string") throw new ClusterError(`${file} ended by ${signal}`);
    return `${stderr}${stdout}`.trim().split("\n").at(-1) || `${file} could not be started`;
  }
}

/** Returns the chain of programs that confines a node: `unshare` if it is isolated, confine.sh, and `setpriv`. */
function argsOf({ user, isIsolated }: Method, directory: string, files: readonly string[]): readonly string[] {
  const script = scriptText("cluster/scripts/confine.sh");
  const steps = isIsolated ? viewSteps([directory, ...files], user === nobody) : [];
  // An ordinary user may mount only as the root of a user namespace. A second namespace then restores the user's id.
  const needsUserNamespace = user === null && isIsolated;
  const args: string[] = [];

  if (isIsolated) {
    args.push(pathOf("unshare"));
    if (needsUserNamespace) args.push("--map-root-user");
    args.push("--mount", "--propagation=slave", "--ipc");
  }
  args.push("/bin/sh", "-ec", script, "sh", directory, String(user ?? ""), ...steps.flat(), "--");
  if (needsUserNamespace)
    args.push(pathOf("unshare"), `--map-user=${process.getuid?.()}`, `--map-group=${process.getgid?.()}`);

  args.push(pathOf("setpriv"), "--no-new-privs", "--inh-caps=-all", "--ambient-caps=-all");
  if (user !== null) args.push("--bounding-set=-all", `--reuid=${user}`, `--regid=${user}`, "--clear-groups");
  return args;
}
