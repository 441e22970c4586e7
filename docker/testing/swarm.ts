// A swarm of two engines on this machine. Each has its own namespaces for the network, host name,
// mounts and processes, and keeps its data in memory. So the machine's own engine notices nothing.
import { execFile, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished } from "vitest";
import { findProgram } from "../../cluster/index.js";

export const sudo = process.getuid?.() === 0 ? [] : ["sudo", "-n"];

/** Runs a program, and returns its output. Rejects if it fails. */
export async function outputOf(...[program = "", ...args]: readonly string[]): Promise<string> {
  return (await promisify(execFile)(program, args, { timeout: 240_000 })).stdout.trim();
}

/** A sentence that says why no swarm can start here, or null. */
export const whatSwarmLacks = (): string | null =>
  findProgram("dockerd") === null ? "there is no dockerd" : whatNamespacesLack();

/** A sentence that says why a test cannot make namespaces here, or null. */
export function whatNamespacesLack(): string | null {
  const missing = ["unshare", "nsenter", "ip"].filter((name) => findProgram(name) === null);
  if (missing.length > 0) return `there is no ${missing.join(", ")}`;
  const [program, ...args] = [...sudo, "unshare", "--net", "true"];
  return spawnSync(program, args).status === 0 ? null : "network namespaces need root";
}

export interface Engine {
  /** A value for DOCKER_HOST. */
  readonly host: string;
  readonly pid: string;
  docker(...args: readonly string[]): Promise<string>;
  /** Kills the engine and all its containers at once, as when a machine dies. */
  kill(): Promise<void>;
}

// The first process of the namespace reads its input. When that closes, even because the test was
// killed, the process ends and the kernel kills all others. Only control groups would remain.
const inside = `hostname "$1" && mount -t tmpfs tmpfs /run && ip link set lo up && echo {} >/run/daemon.json || exit
dockerd --config-file /run/daemon.json --data-root /run/data --host "$2" --cgroup-parent "/$3" --bridge none --iptables=false &
read -r _`;
// The host's unmounts must propagate, or a copy of a mount would keep another test's disk busy after its power cut.
const outside = `exec 3<&0 2>"$5"
unshare --net --uts --mount --propagation slave --pid --fork --mount-proc sh -c "$1" sh "$2" "$3" "$4" <&3 >&2 &
echo $!
wait
find /sys/fs/cgroup/"$4" /sys/fs/cgroup/*/"$4" -depth -type d -delete`;

async function startEngine(folder: string, name: string): Promise<Engine> {
  const host = `unix://${join(folder, `${name}.sock`)}`;
  const log = join(folder, `${name}.log`);
  const group = `${basename(folder)}-${name}`;
  const [program, ...args] = [...sudo, "sh", "-c", outside, "sh", inside, name, host, group, log];
  // Detached, so that Ctrl-C leaves the script time to remove the control groups.
  const child = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"], detached: true });
  const ended = once(child, "exit");
  const kill = async (): Promise<void> => {
    child.stdin.destroy();
    await ended;
  };
  onTestFinished(kill);
  const pid = String((await once(child.stdout, "data"))[0]).trim();
  const docker = (...more: readonly string[]) => outputOf("docker", "--host", host, ...more);
  const state = (): Promise<string> =>
    docker("info", "--format", "{{.Name}}").catch(() => `no answer; the log:\n${readFileSync(log, "utf8")}`);
  await expect.poll(state, { timeout: 120_000, interval: 500 }).toBe(name);
  return { host, pid, docker, kill };
}

/** Starts a manager and a worker that have this image of the machine's engine. They end with the test. */
export async function startSwarm(folder: string, image: string): Promise<{ manager: Engine; worker: Engine }> {
  const [manager, worker] = await Promise.all([startEngine(folder, "first"), startEngine(folder, "second")]);
  const cable = `link add swarm netns ${manager.pid} type veth peer name swarm netns ${worker.pid}`;
  await outputOf(...sudo, "ip", ...cable.split(" "));
  const archive = join(folder, "image.tar");
  await outputOf("docker", "save", "--output", archive, image);
  await Promise.all(
    [manager, worker].map(async (engine, at) => {
      const connect = `ip address add 192.0.2.${at + 1}/24 dev swarm && ip link set swarm up`;
      await outputOf(...sudo, "nsenter", "--target", engine.pid, "--net", "sh", "-c", connect);
      await engine.docker("load", "--input", archive);
    }),
  );
  await manager.docker("swarm", "init", "--advertise-addr", "192.0.2.1");
  const token = await manager.docker("swarm", "join-token", "--quiet", "worker");
  await worker.docker("swarm", "join", "--token", token, "192.0.2.1:2377");
  return { manager, worker };
}
