// Clients whose processes are functions of a test.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough } from "node:stream";
import { onTestFinished } from "vitest";
import { invokeClient, nodeNames, type Client, type ClusterEvent, type StartClient } from "../../../index.js";
import type { JsonValue } from "../../../../history/index.js";
import { inVirtualTime } from "../../../../test/testing/clock.js";
import { CommandClients } from "../clients.js";
import type { DescribedClient } from "../describe.js";
import { systemOfClient } from "../system.js";
import { builtInSignatures } from "../../../../workloads/index.js";

export interface ReceivedRequest {
  readonly id: number;
  readonly f: string;
  readonly [field: string]: JsonValue;
}

export interface Scripted {
  readonly seen: ReceivedRequest[];
  isAlive: boolean;
  /** Called at the end of its input. Default: it exits. */
  atEnd: () => void;
  print(text: string): void;
  exit(code: number, errors?: string): void;
}

/** Gives the fields of the answer, a raw line, or null for nothing. Undefined is `ok` with null. */
export type Script = (request: ReceivedRequest, process: Scripted) => object | string | null | undefined;

export function scripted(script: Script) {
  const processes: Scripted[] = [];
  const start: StartClient = async () => {
    const input = new PassThrough();
    const output = new PassThrough();
    const errors = new PassThrough();
    let end = (_how: number | string): void => undefined;
    const ended = new Promise<number | string>((resolve) => {
      end = resolve;
    });
    const stop = (how: number | string, lastLogLines = ""): void => {
      if (!process.isAlive) return;
      process.isAlive = false;
      output.end();
      errors.end(lastLogLines);
      end(how);
    };
    const process: Scripted = {
      seen: [],
      isAlive: true,
      atEnd: () => process.exit(0),
      print: (text) => {
        if (process.isAlive) output.write(text);
      },
      exit: (code, lastLogLines) => stop(code, lastLogLines),
    };
    processes.push(process);
    input.on("end", () => process.atEnd());
    input.on("data", (line: Buffer) => {
      const request = JSON.parse(String(line)) as ReceivedRequest;
      process.seen.push(request);
      const answer = script(request, process);
      if (typeof answer === "string") process.print(`${answer}\n`);
      else if (answer !== null) process.print(`${JSON.stringify({ id: request.id, ...(answer ?? { ok: null }) })}\n`);
    });
    return { input, output, errors, ended, kill: () => stop("SIGKILL") };
  };
  return { processes, start };
}

export const described: DescribedClient = {
  command: "client",
  environment: {},
  functions: ["get", "put", "cas", "transaction"],
  hasSetUp: false,
  hasStatus: false,
  routes: false,
  settings: [],
};

/** The clients of two nodes, with one thread for each. They are warm, but not set up. */
export function clientsOf(
  script: Script,
  more: Partial<DescribedClient> = {},
  prefix?: string,
  onlyLeaderServes = false,
) {
  const { processes, start } = scripted(script);
  const directory = mkdtempSync(join(tmpdir(), "minos-client-"));
  const events: ClusterEvent[] = [];
  const nodes = nodeNames(2);
  const client = { ...described, ...more };
  const addresses = () => new Map(nodes.map((node, at) => [node, { host: `10.0.0.${at + 1}`, port: 80 * at }]));
  const site = {
    system: { ...systemOfClient("tested", client), onlyLeaderServes },
    runId: "run",
    directory,
    nodes,
    addresses,
    start,
  };
  const prefixed = prefix === undefined ? {} : { prefix };
  const clients = new CommandClients(
    client,
    { ...site, ...prefixed, signatures: builtInSignatures(), emit: (event) => events.push(event) },
    { givesStatus: !onlyLeaderServes },
  );
  onTestFinished(async () => {
    await inVirtualTime(clients.close());
    rmSync(directory, { recursive: true });
  });
  clients.warmUp(2);
  const setUp = () => inVirtualTime(clients.setUp(new AbortController().signal));
  return { clients, setUp, processes, events, directory };
}

/** One operation with a time-out of a second. `stamps` lists the hooks that the client called. */
export async function perform(client: Client, name: string, input: JsonValue = null, key: JsonValue = "k1") {
  const stamps: string[] = [];
  const hooks = { called: () => stamps.push("called"), returned: () => stamps.push("returned") };
  const invocation = { function: name, key, input, timeoutMs: 1_000 };
  return { ...(await inVirtualTime(invokeClient(async () => client, invocation, hooks))), stamps };
}
