// Recorded histories of public projects. They are not in the repository and may be missing.
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { MalformedHistory } from "../history/index.js";
import { readHistory } from "../extensions/formats/read-history.js";
import type { PeerHistory } from "./checker-peer.js";

const folder = join(import.meta.dirname, "../../shared/histories");

export const haveRecorded = existsSync(folder);
export const etcdNames = Array.from(
  { length: 52 },
  (_, index) => `jepsen-etcd/etcd_${String(index).padStart(3, "0")}.log`,
);
export const kvNames = ["kv/c10-ok.txt", "kv/c10-bad.txt"];

export function recordedHistory(name: string): PeerHistory {
  const document = readHistory(readFileSync(join(folder, name), "utf8"));
  if (document instanceof MalformedHistory) throw document;
  const { operations, model, initial } = document;
  return { operations, model, initial };
}
