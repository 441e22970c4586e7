// Reads the BSON in a message of MongoDB as text, so that Minos can follow the keys in it (https://bsonspec.org/spec.html).
import { textAt } from "./protocol.js";

const types = {
  double: 0x01,
  string: 0x02,
  document: 0x03,
  array: 0x04,
  binary: 0x05,
  objectId: 0x07,
  int32: 0x10,
  int64: 0x12,
};
/** The sizes of the values that are no keys: booleans, dates, null, time stamps and decimals. */
const otherSizes: Readonly<Record<number, number>> = { 0x08: 1, 0x09: 8, 0x0a: 0, 0x11: 8, 0x13: 16 };
/** A driver adds these fields for its session, which serves many ids. */
const fieldsOfSession: ReadonlySet<string> = new Set(["lsid", "txnNumber", "$clusterTime"]);
const maxReadBytes = 32_768;

function valueAt(bytes: Buffer, type: number, start: number): readonly [text: string, length: number] {
  switch (type) {
    case types.double:
      return [String(bytes.readDoubleLE(start)), 8];
    case types.int32:
      return [String(bytes.readInt32LE(start)), 4];
    case types.int64:
      return [String(bytes.readBigInt64LE(start)), 8];
    case types.objectId:
      return [bytes.toString("hex", start, start + 12), 12];
    case types.string:
      return [`"${textAt(bytes, start + 4)}"`, 4 + bytes.readUInt32LE(start)];
    case types.binary:
      return [
        bytes.toString("hex", start + 5, start + 5 + Math.min(16, bytes.readUInt32LE(start))),
        5 + bytes.readUInt32LE(start),
      ];
    case types.document:
    case types.array:
      return [textOfDocument(bytes, start, type === types.array), bytes.readUInt32LE(start)];
    default:
      return ["", otherSizes[type] ?? Infinity];
  }
}

function textOfDocument(bytes: Buffer, start: number, isArray = false): string {
  const end = Math.min(start + bytes.readUInt32LE(start) - 1, maxReadBytes);
  const items: string[] = [];
  for (let position = start + 4; position < end;) {
    const name = textAt(bytes, position + 1);
    const [text, length] = valueAt(bytes, bytes.readUInt8(position), position + name.length + 2);
    if (!fieldsOfSession.has(name)) items.push(isArray ? text : `"${name}": ${text}`);
    position += name.length + 2 + length;
  }
  return isArray ? `[${items.join(", ")}]` : `{${items.join(", ")}}`;
}

/** The documents of all sections of an OP_MSG, which begin at `start`. */
export function valuesOfSections(frame: Buffer, start: number): readonly string[] {
  const documents: string[] = [];
  // A checksum of four bytes may follow the last section.
  for (
    let section = start;
    section + 5 < Math.min(frame.length, maxReadBytes);
    section += 1 + frame.readUInt32LE(section + 1)
  ) {
    const end = section + 1 + frame.readUInt32LE(section + 1);
    // A section of the type 1 has a name, and then a sequence of documents.
    let position = frame[section] === 0 ? section + 1 : section + 6 + textAt(frame, section + 5).length;
    for (; position < end; position += Math.max(1, frame.readUInt32LE(position)))
      documents.push(textOfDocument(frame, position));
  }
  return [`documents: ${documents.join(", ")}`];
}
