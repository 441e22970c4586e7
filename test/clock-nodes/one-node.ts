// Runs one node of another language under a fault of its clock, as a user's system.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { completeSystem, libraryClient } from "../../cluster/index.js";
import type { Address, Backend, Executable, JsonValue, System } from "../../cluster/index.js";
import { schedule } from "../../nemesis/index.js";
import { run } from "../../run/index.js";
import { builtInWorkloads } from "../../workloads/index.js";
import { lenientRequirements, temporaryFolder } from "../testing/minos.js";

const here = fileURLToPath(new URL(".", import.meta.url));

/** A command that takes a host and a port, and the files that a container needs for it. */
export interface Command {
  readonly args: readonly [string, ...string[]];
  readonly needs: readonly string[];
}

export function python(): Command {
  const facts = "import sys, sysconfig; print(sys.executable); print(sysconfig.get_path('stdlib'))";
  const [path = "", library = ""] = execFileSync("/usr/bin/python3", ["-c", facts], { encoding: "utf8" }).split("\n");
  return { args: [path, join(here, "node.py")], needs: [library, join(here, "node.py")] };
}

/** Starts the command as a child of a shell script, which gets it as "$@". */
export const wrapped = ({ args, needs }: Command, script = '"$@"; exit'): Command => ({
  args: ["/bin/sh", "-c", script, "sh", ...args],
  needs: [args[0], ...needs],
});

/** A program that runs its arguments under ptrace. */
export const tracer = join(here, "tracer.py");

/** Starts the command under a tracer. */
export const traced = (command: Command): Command => wrapped(command, `exec "${tracer}" "$@"`);

async function ask({ host, port }: Address, path: string, signal: AbortSignal): Promise<unknown> {
  const answer = await fetch(`http://${host}:${port}/${path}`, { signal, headers: { connection: "close" } });
  return JSON.parse(decodeURIComponent(await answer.text()));
}

export function systemOf({ args: [path, ...args], needs }: Command): System {
  const program: Executable = { kind: "executable", path, needs };
  const encoded = (value: JsonValue): string => encodeURIComponent(JSON.stringify(value));
  return completeSystem({
    name: "one-node",
    version: "1",
    functions: ["get", "put", "cas"],
    peerAddressing: "per-observer",
    ports: { client: 7001, admin: 7001, peer: 7002 },
    timing: { electionTimeoutMs: 100, loadAfterReturnMs: 100 },
    electsLeaders: false,
    launch: ({ listen: { client } }) => ({
      program,
      args: [...args, client.host, `${client.port}`],
    }),
    async status(admin, signal) {
      await ask(admin, "time", signal);
      return { ready: true };
    },
    connect: async (address) =>
      libraryClient({
        open: async () => ({
          perform: async ({ function: name, key, input }, signal) =>
            (await ask(address, `${name}/${encoded(key)}/${encoded(input)}`, signal)) as JsonValue,
          close: () => undefined,
        }),
      }),
  });
}

/** Injects a fault of clocks, and then a pause. Returns whether the run is valid, and the confirmed stages of the faults. */
export async function changeClock(
  command: Command,
  on: Backend,
  fields: Readonly<Record<string, JsonValue>>,
  speed = 1,
) {
  const common = { for_ms: 500, glitch: true, target: { by: "all" } } as const;
  const faults = [
    { ...fields, ...common, at_ms: 300 },
    { kind: "pause", ...common, at_ms: 2_500 },
  ];
  const { verdict, directory } = await run(
    {
      system: systemOf(command),
      on,
      workload: builtInWorkloads.register,
      nemesis: schedule(faults),
      nodes: 1,
      replication: 1,
      seed: 1,
      speed,
      load: {
        timeLimitMs: 4_500,
        ratePerS: 60,
        keys: 1,
        operationTimeoutMs: 5_000,
        options: { cas_share: 0, small_domain_share: 0 },
      },
      requirements: lenientRequirements,
    },
    { results: join(temporaryFolder(), "my runs") },
  );
  const stages = readFileSync(directory.historyFile, "utf8").match(/confirmed-o(?:n|ff)/g);
  return { valid: verdict.valid, unknown: verdict.unknown.map(({ message }) => message), stages };
}

export const validAndConfirmed = {
  valid: true,
  unknown: [],
  stages: ["confirmed-on", "confirmed-off", "confirmed-on", "confirmed-off"],
};
