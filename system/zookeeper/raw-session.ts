// A short session whose requests Minos encodes itself. The client library lacks `reconfig` and containers, and throws
// at some error codes. The layout of the requests comes from ZooKeeper's file zookeeper.jute.
import { connect } from "node:net";
import { addAbortSignal } from "node:stream";
import { buffer } from "node:stream/consumers";
import { textOf, type Address } from "../../cluster/index.js";
import { int32, sessionTimeoutMs } from "./session.js";

export const opCodes = {
  create: 1,
  getData: 4,
  setAcl: 7,
  getChildren: 8,
  reconfig: 16,
  createContainer: 19,
  closeSession: -11,
} as const;
/**
 * The offsets of an answer's fields. Before them come its length, the request's id (xid) and the transaction's id
 * (zxid).
 */
const answerAt = { error: 16, dataLength: 20, data: 24 } as const;

function withLength(...parts: readonly Buffer[]): Buffer {
  const body = Buffer.concat(parts);
  return Buffer.concat([int32(body.length), body]);
}
/** Encodes a string. The length -1 stands for null. */
export const text = (value: string | null): Buffer => (value === null ? int32(-1) : withLength(Buffer.from(value)));
export const int64 = (hex: string): Buffer => Buffer.from(hex.padStart(16, "0"), "hex");

type Request = readonly [opCode: number, ...body: Buffer[]];

/**
 * Opens a session, which needs a majority, sends the requests, and closes it. Returns the text with which the answer to
 * the first request begins, and rejects if any has failed.
 */
export async function inOwnSession(
  address: Address,
  signal: AbortSignal,
  ...requests: readonly Request[]
): Promise<string> {
  const socket = addAbortSignal(signal, connect(address));
  // ConnectRequest: protocol version, last zxid seen, time-out, session id, password, and whether it is read-only.
  const connectRequest = withLength(
    int32(0),
    int64("0"),
    int32(sessionTimeoutMs),
    int64("0"),
    withLength(Buffer.alloc(16)),
    Buffer.of(0),
  );
  const withClose: readonly Request[] = [...requests, [opCodes.closeSession]];
  const encoded = withClose.map(([opCode, ...body], index) => withLength(int32(index + 1), int32(opCode), ...body));
  socket.write(connectRequest);
  socket.once("readable", () => socket.write(Buffer.concat(encoded)));

  // The server ends the connection after the last request, so this reads all answers. The first, which belongs to
  // the ConnectRequest, is skipped by its length.
  const first = afterFrame(await buffer(socket));
  let answer = first;
  for (const [opCode] of requests) {
    if (answer.length < answerAt.dataLength)
      throw new Error(`${textOf(address)} ended the connection without an answer`);
    const code = answer.readInt32BE(answerAt.error);
    if (code !== 0) throw new Error(`${textOf(address)} answered the operation ${opCode} with the error code ${code}`);
    answer = afterFrame(answer);
  }
  return first.toString("utf8", answerAt.data, answerAt.data + first.readInt32BE(answerAt.dataLength));
}

const afterFrame = (bytes: Buffer): Buffer => (bytes.length < 4 ? bytes : bytes.subarray(4 + bytes.readInt32BE()));
