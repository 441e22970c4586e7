// A machine that has only Docker, as a Mac with Docker Desktop does: an engine that shares one folder and its socket, and
// an ordinary user without Python, Perl and iptables. Both need root.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdtempSync, readFileSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { vi } from "vitest";
import { namesIn, systemFolders } from "../../../../cluster/index.js";
import { orElse } from "../../../../common/index.js";
import { outputOf } from "../../../testing/swarm.js";

export const ordinaryUser = 4242;
export const dockerGroup = 4243;

export interface DistantEngine {
  /** A value for DOCKER_HOST. */
  readonly host: string;
  docker(...args: readonly string[]): Promise<string>;
  stop(): Promise<void>;
}

export async function startDistantEngine(project: string): Promise<DistantEngine> {
  const folder = mkdtempSync(join(tmpdir(), "minos-engine-"));
  chmodSync(folder, 0o755);
  const args = [join(import.meta.dirname, "distant-engine.sh"), folder, project, String(dockerGroup)];
  // The script is detached, so that Ctrl-C leaves it time to remove the control groups.
  const script = spawn("sh", args, { stdio: ["pipe", "ignore", "inherit"], detached: true });
  const ended = once(script, "exit");
  const log = (): string => readFileSync(join(folder, "engine.log"), "utf8");

  const host = `unix://${folder}/socket/docker.sock`;
  const docker = (...more: readonly string[]) => outputOf("docker", "--host", host, ...more);
  const answers = () =>
    docker("version").catch(() => Promise.reject(new Error(`the engine does not answer:\n${log()}`)));
  await vi.waitFor(answers, { timeout: 120_000, interval: 500 });

  const stop = async (): Promise<void> => {
    script.stdin.destroy();
    await ended;
    rmSync(folder, { recursive: true });
  };
  return { host, docker, stop };
}

/** Returns a command that runs its arguments as `ordinaryUser`, for whom Python, Perl and iptables do not exist. */
export function asOrdinaryUser(): readonly string[] {
  const programs = systemFolders.flatMap((folder) =>
    namesIn(folder)
      .filter((name) => /^(?:python[\d.]*|perl[\d.]*|iptables(?:-nft|-legacy)?|nft)$/.test(name))
      .flatMap((name) => orElse([], () => [realpathSync(join(folder, name))])),
  );
  const hide = [...new Set(programs)].map((path) => `mount --bind /dev/null '${path}'`);
  const user = [`--reuid=${ordinaryUser}`, `--regid=${ordinaryUser}`, `--groups=${dockerGroup}`];
  // The host's unmounts must propagate, or a copy of a mount would keep another test's disk busy after its power cut.
  const ownMounts = ["unshare", "--mount", "--propagation", "slave"];
  return [...ownMounts, "sh", "-ec", [...hide, 'exec "$@"'].join("\n"), "sh", "setpriv", ...user];
}
