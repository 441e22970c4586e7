// Takes from a node the rights that it does not need. Machines allow different ways, so Minos tries
// them from the best down. docs/security.md says what each one protects.
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { chmod, stat } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { scriptText } from "../../common/index.js";
import { ClusterError, findProgram, hasCapability, type Launch, type System } from "../index.js";
import { filesOf, sharedMemory, viewSteps } from "./view.js";

export interface Confinement {
  /** Put these arguments before a command. Each of their programs becomes the next, so the pid stays. */
  readonly args: readonly string[];
  /** The user and the group of the node. Null: those of Minos, who is not root. */
  readonly user: number | null;
  /** Replaces the variables that would lead to the folders of Minos' user. */
  readonly environment: Readonly<Record<string, string>>;
  /** What the user should know, if the node keeps more rights than usual. */
  readonly warning: string | null;
}

export interface ConfineOptions {
  readonly how: NonNullable<System["confined"]>;
  readonly launch: Launch;
  /** `<run>/nodes/<n>`. It holds `data` already. */
  readonly directory: string;
  /** Arguments before the command, which run it in another mount namespace. */
  readonly enter: readonly string[];
}

interface Way {
  /** Null: the user of Minos, who is not root. */
  readonly user: number | null;
  /** It has its own mounts, and its own System V shared memory. */
  readonly isIsolated: boolean;
}

/** The user and the group without rights. PostgreSQL needs a user that /etc/passwd knows. */
const stranger = 65_534;
const tryWithinMs = 30_000;

const pathOf = (name: string): string => findProgram(name) ?? name;

/** Throws ClusterError if Minos is root, and the node would keep a capability. */
export async function confine(options: ConfineOptions): Promise<Confinement> {
  const { how, launch, directory, enter } = options;
  const data = join(directory, "data");
  const plain = { args: [], user: null, environment: { HOME: data, TMPDIR: data }, warning: null };
  if (process.platform !== "linux") return plain;
  const isRoot = process.getuid?.() === 0;
  if (isRoot) await chmod(directory, (await stat(directory)).mode | 0o001);
  const files = filesOf(launch);
  const check = ["/bin/sh", "-c", scriptText("cluster/scripts/check-access.sh"), "sh", data, ...files];
  // Without this capability, Minos could not see the sockets of another user's processes.
  const mayChangeUser = how === "never-root" || hasCapability("SYS_PTRACE");
  const users = isRoot ? [...(mayChangeUser ? [stranger] : []), ...(how === "never-root" ? [] : [0])] : [null];
  let obstacle = "this root lacks CAP_SYS_PTRACE, as in most containers";
  for (const user of users)
    for (const isIsolated of existsSync(sharedMemory) ? [true, false] : [false]) {
      const args = argsOf({ user, isIsolated }, directory, files);
      const complaint = await complaintOf([...enter, ...args, ...check]);
      if (complaint === null)
        return {
          args,
          user,
          environment: { HOME: data, TMPDIR: isIsolated ? sharedMemory : data },
          warning:
            user === 0 ? `nodes run as root without capabilities, and not as user ${stranger}: ${obstacle}` : null,
        };
      if (user === stranger) obstacle = complaint;
    }
  if (!isRoot) return plain;
  throw new ClusterError(
    `a node cannot give up the rights of root: ${obstacle}`,
    "run Minos as an ordinary user; or install util-linux, and choose a --results that all users may reach",
  );
}

/** The last line of a command that fails; null if it succeeds. */
async function complaintOf([file = "", ...args]: readonly string[]): Promise<string | null> {
  try {
    await promisify(execFile)(file, args, { timeout: tryWithinMs, killSignal: "SIGKILL" });
    return null;
  } catch (error) {
    const { stdout = "", stderr = "", signal } = error as { stdout?: string; stderr?: string; signal?: string };
    // Ctrl-C reaches this child too, and must not choose a weaker way.
    if (typeof signal === "string") throw new ClusterError(`${file} ended by ${signal}`);
    return `${stderr}${stdout}`.trim().split("\n").at(-1) || `${file} could not be started`;
  }
}

function argsOf({ user, isIsolated }: Way, directory: string, files: readonly string[]): readonly string[] {
  const script = scriptText("cluster/scripts/confine.sh");
  const steps = isIsolated ? viewSteps([directory, ...files], user === stranger) : [];
  // An ordinary user may mount only as the root of a user namespace. A second one undoes that role.
  const [asRoot, asBefore] =
    user === null && isIsolated
      ? [
          ["--map-root-user"],
          [pathOf("unshare"), `--map-user=${process.getuid?.()}`, `--map-group=${process.getgid?.()}`],
        ]
      : [[], []];
  return [
    isIsolated ? [pathOf("unshare"), ...asRoot, "--mount", "--propagation=slave", "--ipc"] : [],
    ["/bin/sh", "-ec", script, "sh", directory, String(user ?? ""), ...steps.flat(), "--", ...asBefore],
    [pathOf("setpriv"), "--no-new-privs", "--inh-caps=-all", "--ambient-caps=-all"],
    user === null ? [] : ["--bounding-set=-all", `--reuid=${user}`, `--regid=${user}`, "--clear-groups"],
  ].flat();
}
