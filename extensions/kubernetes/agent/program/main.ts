// The agent: the program that acts for Minos on one machine of a Kubernetes. It serves a single connection. When that
// closes or falls silent, the agent undoes all its faults and exits, so nothing privileged outlives a run.
//
// This folder is bundled and sent to the cluster by itself, so it imports nothing else of Minos.
import { spawn } from "node:child_process";
import { getServers } from "node:dns";
import { existsSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import type { Duplex } from "node:stream";
import { serveAdmission } from "./admission.js";
import { addFirewall, forgetFirewall, hasProcesses, openGate, readFirewalls, setReach } from "./firewalls.js";
import { Multiplexer, splice } from "./multiplexer.js";
import { addressesOf, nameAt } from "./names.js";
import { drop, droppedPackets, inNetwork, interfaceWith, reaches } from "./networks.js";
import { noteFault, undoNotedFaults } from "./notes.js";
import { listPids, observeContainer, signalContainer, suspend } from "./processes.js";
import { agentPort, stateFolder } from "./protocol.js";
import type { Answer, Faults, Network, Queries, Request, Undo } from "./protocol.js";
import { removeExited } from "./runtime.js";
import { locallyDialledPorts, readNetworkTables } from "./sockets.js";

const awaitMinosMs = 60_000;
/** A client may also close its half of a connection at once, and still want the answer. */
const connectWithinMs = 200;
const forgetPidsEveryMs = 1_000;

const queries: Queries = {
  describe: async () => ({
    processor: process.arch,
    apiServer: {
      host: process.env["KUBERNETES_SERVICE_HOST"] ?? "",
      port: Number(process.env["KUBERNETES_SERVICE_PORT"]),
    },
    nameServers: getServers(),
    locallyDialledPorts: locallyDialledPorts(),
  }),
  observe: async (containerId) => observeContainer(containerId),
  signal: async (containerId, signal) => signalContainer(containerId, signal),
  readNetworkTables,
  removeExited,
  interfaceWith,
  reaches,
  droppedPackets,
  serveAdmission,
  addFirewall,
  setReach,
  openGate: async (gateId) => openGate(gateId),
  readFirewalls: async () => readFirewalls(),
  hasProcesses: async (podUid) => hasProcesses(podUid),
  forgetFirewall: async (podUid) => forgetFirewall(podUid),
  addressesOf,
  nameAt,
};

const faults: Faults = { suspend: async (podUid, containerIds) => suspend(podUid, containerIds), drop };

const lineOf = (answer: Answer): string => `${JSON.stringify(answer)}\n`;

async function serve(request: Request, stream: Duplex): Promise<void> {
  if (request.type === "dial") return dial(request.host, request.port, stream);
  if (request.type === "run") return run(request.network, request.command, stream);

  const ended = new Promise((resolve) => stream.once("end", resolve).once("close", resolve).resume());
  if (request.type === "query") {
    const value: unknown = await Reflect.apply(queries[request.name], null, request.args);
    stream.end(lineOf({ value: value ?? null }));
    return;
  }

  const dropNote = noteFault(request);
  const undo = (await Reflect.apply(faults[request.name], null, request.args)) as Undo;
  stream.write(lineOf({ value: null }));
  await ended;
  await undo();
  dropNote();
  stream.end();
}

function dial(host: string, port: number, stream: Duplex): void {
  const socket = connect({ host, port, noDelay: true, allowHalfOpen: true });
  splice(stream, socket);

  // The client could send before the connection was made. If it gives up meanwhile, that request must never arrive.
  const abandon = () => setTimeout(() => socket.connecting && socket.destroy(), connectWithinMs);
  stream.once("end", abandon).once("close", abandon);
}

function run(network: Network, command: readonly string[], stream: Duplex): void {
  const child = spawn("nsenter", inNetwork(network, command));
  stream.pipe(child.stdin).on("error", () => undefined);
  child.stdout.pipe(stream, { end: false });
  child.stderr.pipe(stream, { end: false });

  child.on("error", (error) => stream.write(`${error.message}\n`));
  child.once("close", () => stream.end(() => stream.destroy()));
  stream.once("close", () => child.kill("SIGKILL"));
}

async function serveConnection(connection: Duplex): Promise<void> {
  const unfinished = new Set<Promise<unknown>>();
  const multiplexer = new Multiplexer<Request>(connection, (request, stream) => {
    const work = serve(request, stream)
      .catch((error: Error) => stream.end(lineOf({ error: error.message }), () => stream.destroy()))
      .finally(() => unfinished.delete(work));
    unfinished.add(work);
  });

  process.on("SIGTERM", () => multiplexer.close());
  process.on("uncaughtException", (error) => {
    console.error(error);
    multiplexer.close();
  });

  await multiplexer.closed;
  await Promise.all(unfinished);
  await undoAndExit();
}

/** After the code 1, the kubelet starts the agent again, which makes a further attempt. */
async function undoAndExit(): Promise<never> {
  if (!(await undoNotedFaults())) process.exit(1);

  console.log("The connection to Minos has ended, and so have all faults.");
  process.exit(0);
}

const startedMark = join(stateFolder, "started");
if (existsSync(startedMark)) {
  // The pod may be deleted as soon as its machine is back, and the remaining rules must go all the same.
  process.on("SIGTERM", () => undefined);
  await undoAndExit();
}
writeFileSync(startedMark, "");

setInterval(listPids, forgetPidsEveryMs);
const giveUp = setTimeout(() => process.exit(0), awaitMinosMs);
const server = createServer({ noDelay: true }, (connection) => {
  clearTimeout(giveUp);
  server.close();
  void serveConnection(connection);
});
server.listen(agentPort, "127.0.0.1");
