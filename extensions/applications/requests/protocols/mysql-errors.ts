// The errors with which MySQL and MariaDB answer a statement that is right: a deadlock (1213), which rolls the whole transaction
// back, and a server that is read-only (1290), which fails only the statement.
//
// The server need not see a statement that comes as text. But the execution of a prepared one may tell it the types of the
// parameters, which later executions omit, and uses up the long values that were sent before. So the server gets it, inside a
// transaction that is read-only.
import type { ServerError } from "../../../../history/index.js";
import type { AskServer, Refusal } from "./refusal.js";
import { lockingCommandOf } from "./sql.js";

export interface MysqlSession {
  readonly isMariadb: boolean;
  /** Whether a query begins with the number of its attributes. */
  readonly hasQueryAttributes: boolean;
  isInTransaction(): boolean;
}

export const deadlockCode = 1213;
const readOnlyCode = 1290;
const errorHeader = 0xff;

function packetOf(sequence: number, body: Buffer): Buffer {
  const head = Buffer.from([0, 0, 0, sequence]);
  head.writeUIntLE(body.length, 0, 3);
  return Buffer.concat([head, body]);
}

function lengthOfPacket(bytes: Buffer): number | null {
  const length = bytes.length < 4 ? Infinity : 4 + bytes.readUIntLE(0, 3);
  return length <= bytes.length ? length : null;
}

function errorPacket(error: ServerError, { isMariadb }: MysqlSession): Buffer {
  const server = isMariadb ? "MariaDB" : "MySQL";
  const text =
    error === "deadlock"
      ? "#40001Deadlock found when trying to get lock; try restarting transaction"
      : `#HY000The ${server} server is running with the --read-only option so it cannot execute this statement`;

  const body = Buffer.from(`\xff\0\0${text}`, "latin1");
  body.writeUInt16LE(error === "deadlock" ? deadlockCode : readOnlyCode, 1);
  return packetOf(1, body);
}

async function run(statement: string, ask: AskServer, { hasQueryAttributes }: MysqlSession): Promise<boolean> {
  const query = Buffer.from(`\x03${hasQueryAttributes ? "\0\x01" : ""}${statement}`, "latin1");
  const answer = await ask(packetOf(0, query), lengthOfPacket);
  return answer[4] !== errorHeader;
}

/** A session may be set up to chain its transactions, or to close its connection after each. A deadlock does neither. */
const rollback = "ROLLBACK AND NO CHAIN NO RELEASE";

/** The refusals of a request of this length. Of several statements in one query, only the first can fail. */
export function mysqlRefusals(
  { statement, isPrepared, length }: { statement: string; isPrepared: boolean; length: number },
  session: MysqlSession,
): readonly Refusal[] {
  const command = lockingCommandOf(statement.split(";")[0] ?? "");
  if (command === undefined) return [];

  const isWrite = !command.startsWith("SELECT");
  // A read that takes only shared locks would succeed in a transaction that is read-only.
  if (isPrepared && !isWrite && command !== "SELECT FOR UPDATE") return [];

  const refusalWith = (error: ServerError): Refusal => ({
    error,
    length,
    async carryOut(request, ask) {
      const endsTransaction = error === "deadlock" || isPrepared;
      if (endsTransaction && error === "read-only" && session.isInTransaction()) return null;
      // The server refuses a ROLLBACK in a distributed transaction.
      if (endsTransaction && !(await run(rollback, ask, session))) return null;

      if (isPrepared) {
        if (!(await run("START TRANSACTION READ ONLY", ask, session))) throw new Error("no transaction has begun");
        // A write to a temporary table succeeds, and its answer may have further packets.
        const answer = await ask(request, lengthOfPacket);
        if (answer[4] !== errorHeader) throw new Error("the statement has not failed");
        await run(rollback, ask, session);
      }
      return { answer: errorPacket(error, session), isRefused: true };
    },
  });

  const mayBeReadOnly = isWrite && !(isPrepared && session.isInTransaction());
  return mayBeReadOnly ? [refusalWith("deadlock"), refusalWith("read-only")] : [refusalWith("deadlock")];
}
