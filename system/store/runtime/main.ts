// The entry point of a node's process: `node node.js --node n1 …` (see `options.ts`).
//
// The process logs each important event as one line of JSON on standard error. An unexpected error ends it with exit
// code 1 and a line that begins with "FATAL", by which Minos recognises a crash. SIGTERM stops it cleanly. It does not
// fork, does not read standard input, and keeps nothing outside its data directory.
import { setFlagsFromString } from "node:v8";

import { messageOf } from "../message-of.js";
import { StoreNode } from "./node.js";
import { parseOptions, usage } from "./options.js";
import type { NodeOptions } from "./options.js";

function log(event: string, detail: Readonly<Record<string, unknown>> = {}): void {
  process.stderr.write(`${JSON.stringify({ time: new Date().toISOString(), event, ...detail })}\n`);
}

function fatal(error: unknown): never {
  const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
  process.stderr.write(`FATAL ${text}\n`);
  process.exit(1);
}

function readOptions(): NodeOptions {
  try {
    return parseOptions(process.argv.slice(2));
  } catch (error) {
    process.stderr.write(`FATAL ${messageOf(error)}\n${usage}\n`);
    process.exit(2);
  }
}

async function main(): Promise<void> {
  process.on("uncaughtException", fatal);
  process.on("unhandledRejection", fatal);

  // Commands live in the log long enough to reach V8's old generation, and become garbage there when the log is
  // trimmed. By default, V8 lets the heap grow to up to four times the live data before it collects that generation.
  // With this flag, it collects at twice the live data.
  setFlagsFromString("--heap-growing-percent=100");

  const options = readOptions();
  const node = await StoreNode.start(options, { log, fatal });

  const stop = (signal: string): void => {
    log("stopping", { signal });
    node.stop();
    process.exit(0);
  };
  process.on("SIGTERM", stop);
  process.on("SIGINT", stop);
  log("listening", { node: options.node, pid: process.pid });
}

main().catch(fatal);
