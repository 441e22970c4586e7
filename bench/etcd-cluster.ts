// Three members of the installed etcd on loopback, with its default durability.
import { spawn, spawnSync, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import type { Address } from "../cluster/index.js";
import { freePorts } from "./direct-cluster.js";
import { eventually } from "./eventually.js";

interface Member {
  readonly name: string;
  readonly client: Address;
  readonly peer: Address;
}

/** `etcd`'s version line, or null where none is installed. */
export function etcdVersion(): string | null {
  const run = spawnSync("etcd", ["--version"], { encoding: "utf8" });
  return run.status === 0 ? (run.stdout.split("\n")[0] ?? "") : null;
}

export class EtcdCluster {
  #processes: ChildProcess[] = [];

  private constructor(
    private readonly members: readonly Member[],
    private readonly directory: string,
  ) {}

  static async boot(): Promise<EtcdCluster> {
    const ports = await freePorts(6);
    const at = (index: number): Address => ({ host: "127.0.0.1", port: ports[index] ?? 0 });
    const members = [0, 1, 2].map((index) => ({
      name: `e${index + 1}`,
      client: at(index * 2),
      peer: at(index * 2 + 1),
    }));
    const cluster = new EtcdCluster(members, await fs.mkdtemp(join(tmpdir(), "minos-etcd-")));
    cluster.#processes = members.map((member) => cluster.#start(member));
    try {
      await cluster.leader();
    } catch (error) {
      await cluster.teardown();
      throw error;
    }
    return cluster;
  }

  /** Client address of the leading member. */
  async leader(): Promise<Address> {
    return eventually("etcd has a leader", async () => {
      for (const { client } of this.members) if (await isLeader(client).catch(() => false)) return client;
      return null;
    });
  }

  /** Each member's fdatasync calls so far: its log syncs, plus two for each backend commit. */
  async fdatasyncs(): Promise<readonly number[]> {
    return Promise.all(
      this.members.map(async ({ client }) => {
        const text = await (await fetch(`http://${client.host}:${client.port}/metrics`)).text();
        const count = (name: string): number => Number(new RegExp(`^${name}_count (\\d+)`, "m").exec(text)?.[1] ?? NaN);
        return count("etcd_disk_wal_fsync_duration_seconds") + 2 * count("etcd_disk_backend_commit_duration_seconds");
      }),
    );
  }

  async teardown(): Promise<void> {
    const running = this.#processes.filter((child) => child.exitCode === null && child.signalCode === null);
    for (const child of running) child.kill("SIGKILL");
    await Promise.all(running.map((child) => once(child, "exit")));
    await fs.rm(this.directory, { recursive: true, force: true });
  }

  #start(member: Member): ChildProcess {
    const url = (address: Address): string => `http://${address.host}:${address.port}`;
    const settings = {
      "--name": member.name,
      "--data-dir": join(this.directory, member.name),
      "--listen-client-urls": url(member.client),
      "--advertise-client-urls": url(member.client),
      "--listen-peer-urls": url(member.peer),
      "--initial-advertise-peer-urls": url(member.peer),
      "--initial-cluster": this.members.map((each) => `${each.name}=${url(each.peer)}`).join(","),
      "--initial-cluster-state": "new",
      "--log-level": "error",
    };
    return spawn("etcd", Object.entries(settings).flat(), { stdio: "ignore" });
  }
}

async function isLeader({ host, port }: Address): Promise<boolean> {
  const response = await fetch(`http://${host}:${port}/v3/maintenance/status`, { method: "POST", body: "{}" });
  const { leader = "0", header } = (await response.json()) as { leader?: string; header?: { member_id?: string } };
  return leader !== "0" && header?.member_id === leader;
}
