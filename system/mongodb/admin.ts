// Commands outside of the history. A driver would keep watching its member after the run, so each command is
// one OP_MSG on a plain connection: https://www.mongodb.com/docs/manual/reference/mongodb-wire-protocol/
import { BSON } from "mongodb";
import { pooledRequester, type Address, type Digest, type DigestSite } from "../../cluster/index.js";
import { framedLine } from "../common/framed-line.js";
import { collection, database } from "./documents.js";

/** The length, two ids, the opcode, the flags, and the kind of the only section. */
const headerBytes = 21;
const opcode = { at: 12, ofMessage: 2013 };

const ask = pooledRequester((address, signal) => framedLine(address, signal, (head) => head.readInt32LE()));

/** Runs a command in the database `admin`, or in its `$db`. Rejects if the member refuses it. */
export async function runCommand<Answer>(address: Address, command: object, signal: AbortSignal): Promise<Answer> {
  const body = BSON.serialize("$db" in command ? command : { ...command, $db: "admin" });
  const request = Buffer.concat([Buffer.alloc(headerBytes), body]);
  request.writeInt32LE(request.length);
  request.writeInt32LE(opcode.ofMessage, opcode.at);
  const answer = BSON.deserialize((await ask(address, request, signal)).subarray(headerBytes));
  if (answer["ok"] !== 1) throw new Error(String(answer["errmsg"]));
  return answer as Answer;
}

interface Hello {
  /** In the order of the nodes. It is absent until the replica set has its configuration. */
  readonly hosts?: readonly string[];
  readonly primary?: string;
  readonly isWritablePrimary: boolean;
  readonly secondary: boolean;
}

export const hello = (address: Address, signal: AbortSignal) => runCommand<Hello>(address, { hello: 1 }, signal);

/** A member's own documents, up to the 16 MB of one answer. Unlike `dbHash`, this names the one that differs. */
export async function digest({ admin, signal }: DigestSite): Promise<Digest> {
  type Found = { cursor: { firstBatch: { _id: string }[] }; operationTime: BSON.Timestamp };
  const all = { find: collection, sort: { _id: 1 }, batchSize: 1e6, singleBatch: true };
  const command = { ...all, $db: database, $readPreference: { mode: "nearest" } };
  const { cursor, operationTime } = await runCommand<Found>(admin, command, signal);
  const data = Object.fromEntries(cursor.firstBatch.map(({ _id: key, ...fields }) => [key, fields]));
  return { position: `${operationTime.t}.${operationTime.i}`, data };
}
