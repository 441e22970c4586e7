// A node's data directory. The folder `wal/` holds the log and the snapshots (`storage.ts`). The file `node.json` says
// which node of which cluster owns the directory, and holds the disk's identity and the number of starts. It has one
// line of JSON and one line with a checksum, and every start replaces it atomically.
//
// A node that had lost a part of its state, and voted all the same, would break the promises that it made in Paxos. So
// it refuses to start if only one of the log and `node.json` is left. An empty directory is safe: it gets a new
// identity, and a group counts the votes of a node only if it knows the identity of that node's disk.
import { randomBytes, randomUUID } from "node:crypto";
import * as fs from "node:fs";
import { join } from "node:path";

import { crc32c } from "./crc32c.js";
import { RealFiles } from "./real-files.js";
import { Storage, type OpenedStorage } from "./storage.js";
import { usualSegmentBytes } from "./wal.js";

/** The node to which a data directory belongs. */
export interface Owner {
  readonly cluster: string;
  /** The names of all nodes and the replication degree, such as "n1,n2,n3/3". */
  readonly configuration: string;
  readonly node: string;
}

export interface OpenedDirectory {
  /** A random id that the directory drew at its first boot. */
  readonly identity: string;
  /** The number of this start, from 1. */
  readonly incarnation: number;
  /** The log and the snapshots, with the state that was recovered from them. */
  readonly opened: OpenedStorage;
}

/** The content of `node.json`. */
interface NodeRecord extends Owner {
  readonly format: "minos-store";
  readonly version: 1;
  readonly identity: string;
  /** A random number that enters every checksum of the write-ahead log (see `wal-format.ts`). */
  readonly salt: number;
  /**
   * The number of starts. The first start raises it from 0 only after it has created the write-ahead log. So a missing
   * log is harmless while this is 0, and means lost data afterwards.
   */
  readonly incarnation: number;
}

/** Raised when the directory belongs to another node or cannot be trusted. */
class DataDirectoryError extends Error {
  override readonly name = "DataDirectoryError";
}

/** Opens the directory for one start of its node. Throws DataDirectoryError or CorruptLogError. */
export function openDataDirectory(directory: string, owner: Owner): OpenedDirectory {
  fs.mkdirSync(directory, { recursive: true });
  const logDirectory = join(directory, "wal");
  const hasLog = fs.existsSync(logDirectory) && fs.readdirSync(logDirectory).some((name) => name.endsWith(".wal"));

  let record = readRecord(directory);
  if (record === null) {
    if (hasLog) throw new DataDirectoryError("there is a write-ahead log but no node.json");
    const salt = randomBytes(4).readUInt32LE(0);
    record = { format: "minos-store", version: 1, ...owner, identity: randomUUID(), salt, incarnation: 0 };
    writeRecord(directory, record);
  } else {
    checkOwner(record, owner);
    if (!hasLog && record.incarnation > 0) throw new DataDirectoryError("the write-ahead log is gone");
  }

  const opened = Storage.open({
    files: new RealFiles(logDirectory),
    salt: record.salt,
    segmentBytes: usualSegmentBytes,
  });

  const incarnation = record.incarnation + 1;
  writeRecord(directory, { ...record, incarnation });
  return { identity: record.identity, incarnation, opened };
}

function checkOwner(record: NodeRecord, owner: Owner): void {
  for (const field of ["cluster", "configuration", "node"] as const) {
    if (record[field] !== owner[field])
      throw new DataDirectoryError(`it belongs to ${field} "${record[field]}", not "${owner[field]}"`);
  }
}

function readRecord(directory: string): NodeRecord | null {
  const path = join(directory, "node.json");
  if (!fs.existsSync(path)) return null;

  const text = fs.readFileSync(path, "utf8");
  const [body, checksum] = text.split("\n");
  if (body === undefined || checksum !== checksumOf(body)) throw new DataDirectoryError("node.json is damaged");
  return JSON.parse(body) as NodeRecord;
}

function writeRecord(directory: string, record: NodeRecord): void {
  const body = JSON.stringify(record);
  replaceDurably(directory, "node.json", `${body}\n${checksumOf(body)}\n`);
}

/** Replaces a file atomically: writes a copy, syncs it, renames it and syncs the directory. */
function replaceDurably(directory: string, name: string, content: string): void {
  const path = join(directory, name);
  const file = fs.openSync(`${path}.tmp`, "w");
  fs.writeFileSync(file, content);
  fs.fsyncSync(file);
  fs.closeSync(file);

  fs.renameSync(`${path}.tmp`, path);
  const opened = fs.openSync(directory, "r");
  fs.fsyncSync(opened);
  fs.closeSync(opened);
}

function checksumOf(body: string): string {
  return crc32c(Buffer.from(body)).toString(16).padStart(8, "0");
}
