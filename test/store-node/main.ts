// The included store as one node of Maelstrom's lin-kv workload: a real consensus protocol, with
// which the tests try the cluster stdio.
import { randomUUID } from "node:crypto";
import { createInterface } from "node:readline";
import { deterministicSystem } from "../../system/store/runtime/deterministic.js";
import { MaelstromNode } from "./node.js";

const node = new MaelstromNode({ system: deterministicSystem, identity: randomUUID() });

function print(lines: readonly string[]): void {
  if (lines.length > 0) process.stdout.write(`${lines.join("\n")}\n`);
}

const ticks = setInterval(() => print(node.tick(performance.now())), deterministicSystem.tickMs);
createInterface({ input: process.stdin })
  .on("line", (line) => print(node.receive([line], performance.now())))
  .on("close", () => clearInterval(ticks));
