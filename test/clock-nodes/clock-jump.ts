// Runs one node of another language under a jump of its clock, as a user's system.
import { execFileSync } from "node:child_process";
import { readFileSync, realpathSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect } from "vitest";
import { findProgram, libraryClient } from "../../cluster/index.js";
import type { Address, Backend, ClockReading, Executable, JsonValue, System } from "../../cluster/index.js";
import { schedule } from "../../nemesis/index.js";
import { run } from "../../run/index.js";
import { builtInWorkloads } from "../../workloads/index.js";
import { lenientFloors, temporaryFolder } from "../testing/minos.js";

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

export function java(): Command {
  const folder = temporaryFolder();
  execFileSync("javac", ["-d", join(folder, "classes"), join(here, "Node.java")]);
  const path = realpathSync(findProgram("java") ?? expect.fail("java is not installed"));
  const args = [path, "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-cp", join(folder, "classes"), "Node"] as const;
  return { args, needs: [join(path, "../../lib"), join(path, "../../conf"), join(folder, "classes")] };
}

/** With cgo the program loads libfaketime, and still does not ask it for the time. */
export function go(how: "static" | "cgo"): Command {
  const path = join(temporaryFolder(), "go-node");
  const env = { ...process.env, CGO_ENABLED: how === "cgo" ? "1" : "0" };
  execFileSync("go", ["build", "-o", path, join(here, "node.go")], { env });
  return { args: [path], needs: [] };
}

/** Starts the command as a child of a shell script, which gets it as "$@". */
export const wrapped = ({ args, needs }: Command, script = '"$@"; exit'): Command => ({
  args: ["/bin/sh", "-c", script, "sh", ...args],
  needs: [args[0], ...needs],
});

async function ask({ host, port }: Address, path: string, signal: AbortSignal): Promise<unknown> {
  const answer = await fetch(`http://${host}:${port}/${path}`, { signal, headers: { connection: "close" } });
  return JSON.parse(decodeURIComponent(await answer.text()));
}

function systemOf({ args: [path, ...args], needs }: Command, tellsTime: boolean): System {
  const program: Executable = { kind: "executable", path, needs };
  const encoded = (value: JsonValue): string => encodeURIComponent(JSON.stringify(value));
  return {
    name: "one-node",
    version: "1",
    buildHash: null,
    initialValue: null,
    functions: ["get", "put", "cas"],
    peerAddressing: "per-observer",
    ports: { client: 7001, admin: 7001, peer: 7002 },
    stopSignal: "SIGTERM",
    timing: { electionTimeoutMs: 100, bootTimeoutMs: 60_000, loadAfterReturnMs: 100 },
    crashPatterns: [],
    filesToCollect: [],
    wipedNodeMayRejoin: false,
    electsLeaders: false,
    refuses: () => null,
    groupOfKey: () => 0,
    launch: ({ listen: { client } }) => ({
      program,
      args: [...args, client.host, `${client.port}`],
      environment: {},
      files: [],
    }),
    async status(admin, signal, { node, nodes }) {
      const clock = (await ask(admin, "time", signal)) as ClockReading;
      return { node, ready: true, groups: [{ group: 0, members: nodes }], ...(tellsTime ? { clock } : {}) };
    },
    connect: async (address) =>
      libraryClient({
        open: async () => ({
          perform: async ({ function: name, key, input }, signal) =>
            (await ask(address, `${name}/${encoded(key)}/${encoded(input)}`, signal)) as JsonValue,
          close: () => undefined,
        }),
      }),
  };
}

/** Sets the clock back by a day. Returns whether the run is valid, and the confirmed stages of the fault. */
export async function jumpClock(command: Command, on: Backend, { tellsTime = false } = {}) {
  const fault = {
    kind: "clock-jump",
    offset_ms: -86_400_000,
    at_ms: 500,
    for_ms: 500,
    glitch: true,
    target: { by: "all" },
  } as const;
  const { verdict, directory } = await run(
    {
      system: systemOf(command, tellsTime),
      on,
      workload: builtInWorkloads.register,
      nemesis: schedule([fault]),
      nodes: 1,
      replication: 1,
      seed: 1,
      load: {
        timeLimitMs: 2_000,
        ratePerS: 60,
        keys: 1,
        operationTimeoutMs: 5_000,
        options: { cas_share: 0, small_domain_share: 0 },
      },
      floors: lenientFloors,
    },
    // LD_PRELOAD cannot name a path with a space.
    { results: join(temporaryFolder(), "my runs") },
  );
  const stages = readFileSync(directory.historyFile, "utf8").match(/confirmed-o(?:n|ff)/g);
  return { valid: verdict.valid, unknown: verdict.unknown.map(({ sentence }) => sentence), stages };
}

export const validAndConfirmed = { valid: true, unknown: [], stages: ["confirmed-on", "confirmed-off"] };
