// Reads the TCP sockets of the agent's machine and of its pods.
import { existsSync, readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { processesOf } from "./processes.js";

/** Matches an established connection whose two ends have the same address, and captures its local port. */
const connectionWithItself = / ([\dA-F]+):([\dA-F]{4}) \1:[\dA-F]{4} 01 /g;

/** Implements `MachineFacts.locallyDialledPorts`. */
export function locallyDialledPorts(): readonly number[] {
  const tables = ["tcp", "tcp6"].map((table) => `/proc/${process.ppid}/net/${table}`).filter(existsSync);
  const connections = tables.flatMap((table) => [...readFileSync(table, "latin1").matchAll(connectionWithItself)]);
  return connections.map(([, , port = ""]) => Number.parseInt(port, 16));
}

/** Implements `Queries.readNetworkTables`. */
export async function readNetworkTables(podUid: string, tables: readonly string[]): Promise<string> {
  const pid = processesOf(podUid)[0]?.pid;
  if (pid === undefined) return "";

  const readTable = (table: string) => readFile(`/proc/${pid}/net/${table}`, "latin1").catch(() => "");
  return (await Promise.all(tables.map(readTable))).join("");
}
