// Sends the commands that are not part of the history, such as those for a member's status. The official driver would
// keep monitoring its member after the run, so each command is one OP_MSG on a plain connection instead.
// Source: https://www.mongodb.com/docs/manual/reference/mongodb-wire-protocol/
import { BSON } from "mongodb";
import { pooledRequester, type Address, type Digest, type DigestSite } from "../../cluster/index.js";
import { openFramedConnection } from "../common/framed-connection.js";
import { collection, database } from "./documents.js";

/** A message begins with its length, two ids, the opcode, the flags, and the kind of its only section. */
const headerBytes = 21;
const opcodeOffset = 12;
/** The opcode of OP_MSG. */
const opMsg = 2013;

const ask = pooledRequester((address, signal) => openFramedConnection(address, signal, (head) => head.readInt32LE()));

/** Runs a command in the database `admin`, or in its `$db`. Rejects if the member refuses it. */
export async function runCommand<Answer>(address: Address, command: object, signal: AbortSignal): Promise<Answer> {
  const body = BSON.serialize("$db" in command ? command : { ...command, $db: "admin" });
  const request = Buffer.concat([Buffer.alloc(headerBytes), body]);
  request.writeInt32LE(request.length);
  request.writeInt32LE(opMsg, opcodeOffset);

  const answer = BSON.deserialize((await ask(address, request, signal)).subarray(headerBytes));
  if (answer["ok"] !== 1) throw new Error(String(answer["errmsg"]));
  return answer as Answer;
}

/** The answer to the command `hello`. */
interface Hello {
  /** The members' addresses, in the order of the nodes. Absent until the replica set has its configuration. */
  readonly hosts?: readonly string[];
  readonly primary?: string;
  readonly isWritablePrimary: boolean;
  readonly secondary: boolean;
}

export const hello = (address: Address, signal: AbortSignal) => runCommand<Hello>(address, { hello: 1 }, signal);

/**
 * Reads a member's own documents, as many as fit in the 16 MB of one answer, so that the replicas can be compared.
 * The command `dbHash` is not used, because a hash would not show which document differs.
 */
export async function digest({ admin, signal }: DigestSite): Promise<Digest> {
  type Found = { cursor: { firstBatch: { _id: string }[] }; operationTime: BSON.Timestamp };
  const findAll = { find: collection, sort: { _id: 1 }, batchSize: 1e6, singleBatch: true };
  const command = { ...findAll, $db: database, $readPreference: { mode: "nearest" } };
  const { cursor, operationTime } = await runCommand<Found>(admin, command, signal);
  const data = Object.fromEntries(cursor.firstBatch.map(({ _id: key, ...fields }) => [key, fields]));
  // A timestamp of MongoDB has seconds (`t`) and a counter within that second (`i`).
  return { position: `${operationTime.t}.${operationTime.i}`, data };
}
