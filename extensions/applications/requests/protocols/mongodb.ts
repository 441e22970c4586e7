// The wire protocol of MongoDB. A kind is a command with its collection, such as "findAndModify jobs".
import { valuesOfSections } from "./mongodb-values.js";
import {
  ignored,
  login,
  nameWithoutValues,
  textAt,
  valuesIfReadable,
  type Frame,
  type Message,
  type Protocol,
} from "./protocol.js";

/** A driver uses the old `query` only for its greeting. */
const opcodes = { query: 2004, message: 2013 };
const headerLength = 16;
/** This flag says that the sender expects no answer. */
const moreToCome = 0x2;
const bsonString = 0x02;

function requestOf(frame: Buffer): Message {
  const correlation = frame.readUInt32LE(4);
  const opcode = frame.readUInt32LE(12);
  if (opcode === opcodes.query) return { type: "request", kind: login, correlation };
  if (opcode !== opcodes.message) throw new Error("the connection is compressed");

  // The command is the first field of the section of type 0. Sections with the documents of a batch may precede that.
  let section = headerLength + 4;
  while (frame.readUInt8(section) !== 0) section += 1 + frame.readUInt32LE(section + 1);
  const field = section + 5;
  const command = textAt(frame, field + 1);
  if (/^(?:hello|ismaster)$/i.test(command)) return ignored;

  const collection = frame[field] === bsonString ? textAt(frame, field + command.length + 6) : "";
  const kind = command.startsWith("sasl") ? login : `${command} ${nameWithoutValues(collection)}`.trim();
  return { type: "request", kind, correlation, isOneWay: (frame.readUInt32LE(headerLength) & moreToCome) !== 0 };
}

/** The BSON of `n: 0`, and of the end of `firstBatch: []` and `nextBatch: []`. */
const signsOfNothing = ["\x10n\0\0\0\0\0", "Batch\0\x05\0\0\0\0"];

function answerOf(frame: Buffer): Message {
  const correlation = frame.readUInt32LE(8);
  if (frame.includes("\x02errmsg\0")) return { type: "answer", summary: "error", hasData: false, correlation };

  const hasData = !signsOfNothing.some((sign) => frame.includes(sign));
  return { type: "answer", summary: hasData ? "ok" : "nothing", hasData, correlation };
}

function frameOf(bytes: Buffer, messageOf: (frame: Buffer) => Message): Frame | null {
  if (bytes.length < headerLength) return null;
  const length = bytes.readUInt32LE(0);
  if (bytes.length < length) return null;

  const frame = bytes.subarray(0, length);
  const hasSections = frame.readUInt32LE(12) === opcodes.message;
  return {
    length,
    message: messageOf(frame),
    values: valuesIfReadable(() => (hasSections ? valuesOfSections(frame, headerLength + 4) : [])),
  };
}

export const mongodb: Protocol = {
  recognises: (bytes, side) =>
    side === "caller" && bytes.length > headerLength && Object.values(opcodes).includes(bytes.readUInt32LE(12)),
  createDecoder: () => ({ caller: (bytes) => frameOf(bytes, requestOf), server: (bytes) => frameOf(bytes, answerOf) }),
  isRead: (kind) => /^find\b/.test(kind),
};
