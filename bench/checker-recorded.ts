// Porcupine's recorded histories, which are not in the repository. test/README.md says how to provide them.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { MalformedHistory } from "../history/index.js";
import { readHistory } from "../extensions/formats/read-history.js";
import type { PeerHistory } from "./checker-peer.js";

export const recordedFolder = process.env.MINOS_RECORDED_HISTORIES;

export const etcdNames = Array.from({ length: 52 }, (_, index) => `jepsen/etcd_${String(index).padStart(3, "0")}.log`);
export const kvNames = ["kv/c10-ok.txt", "kv/c10-bad.txt"];

export function recordedHistory(name: string): PeerHistory {
  if (recordedFolder === undefined) throw new Error("MINOS_RECORDED_HISTORIES is not set");
  const document = readHistory(readFileSync(join(recordedFolder, name), "utf8"));
  if (document instanceof MalformedHistory) throw document;
  const { operations, model, initial } = document;
  return { operations, model, initial };
}
