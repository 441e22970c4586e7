// The errors with which PostgreSQL answers a statement that is right: a deadlock (40P01) and a read-only transaction (25006).
//
// The substitute (refusal.ts) fails where the statement would have been executed. So the statements before it in the request have
// their effects and their answers, the server skips those behind it, and a transaction is aborted. Only a COMMIT that fails
// also ends its transaction, which takes a ROLLBACK.
import type { ServerError } from "../../../../history/index.js";
import { unknownName, type AskServer, type Refusal, type RefusalOutcome } from "./refusal.js";
import { lockingCommandOf, splitStatements, statementWithoutValues } from "./sql.js";

/** Only the first statements of a request are looked at, because a batch may have thousands. */
const maxStatements = 16;

/** Job queues keep their statements in functions. Those of the server itself mostly have one word, or one of these beginnings. */
const callOfOwnFunction =
  /^CALL |^SELECT (?:.* from )?(?!(?:pg|current|set|to|jsonb?|array|string|generate|date|row|gen|uuid|has|txid|inet|clock|bool|regexp|information)_)[a-z]+[_.][\w.]+ ?\(/i;
const commit = /^(?:COMMIT|END)(?: work| transaction)?$/i;

/** A statement that can fail with an error. */
interface Victim {
  readonly error: ServerError;
  /** Such as "INSERT" or "COMMIT". */
  readonly command: string;
}

function frameOf(type: string, body: string): Buffer {
  const frame = Buffer.from(`${type}\0\0\0\0${body}`, "latin1");
  frame.writeUInt32BE(frame.length - 1, 1);
  return frame;
}

const queryOf = (text: string): Buffer => frameOf("Q", `${text}\0`);
const failingExecute = Buffer.concat([frameOf("E", `${unknownName}\0\0\0\0\0`), frameOf("S", "")]);
const typeOf = (frame: Buffer): string => frame.toString("latin1", 0, 1);

/** The complete frames with which the bytes begin. */
function* framesOf(bytes: Buffer): Generator<Buffer> {
  for (let start = 0; start + 5 <= bytes.length;) {
    const end = start + 1 + bytes.readUInt32BE(start + 1);
    if (end > bytes.length) return;
    yield bytes.subarray(start, end);
    start = end;
  }
}

function lengthOfAnswer(bytes: Buffer): number | null {
  let length = 0;
  for (const frame of framesOf(bytes)) {
    length += frame.length;
    if (typeOf(frame) === "Z") return length;
  }
  return null;
}

function errorResponse({ error, command }: Victim): Buffer {
  const deadlock = [
    "C40P01",
    "Mdeadlock detected",
    "DProcess 101 waits for ShareLock on transaction 1002; blocked by process 102.\n" +
      "Process 102 waits for ShareLock on transaction 1001; blocked by process 101.",
    "HSee server log for query details.",
    "Fdeadlock.c",
    "L1148",
    "RDeadLockReport",
  ];
  const readOnly = [
    "C25006",
    `Mcannot execute ${command} in a read-only transaction`,
    "Futility.c",
    "L414",
    "RPreventCommandIfReadOnly",
  ];
  return frameOf("E", ["SERROR", "VERROR", ...(error === "deadlock" ? deadlock : readOnly), "\0"].join("\0"));
}

async function fail(victim: Victim, substitute: Buffer, ask: AskServer): Promise<RefusalOutcome> {
  const answer = await ask(substitute, lengthOfAnswer);
  const frames = [...framesOf(answer)];
  const position = frames.findIndex((frame) => typeOf(frame) === "E" && frame.includes(unknownName));
  // An earlier statement of the request has failed by itself.
  if (position < 0) return { answer, isRefused: false };

  frames[position] = errorResponse(victim);
  if (victim.command === "COMMIT") {
    const rollback = framesOf(await ask(queryOf("ROLLBACK"), lengthOfAnswer));
    frames.splice(-1, 1, ...rollback.filter((frame) => !"CN".includes(typeOf(frame))));
  }
  return { answer: Buffer.concat(frames), isRefused: true };
}

/** Follows the statements of one connection, and says which errors each request can get. */
export class PostgresqlRefusals {
  /** Whether the transaction may have written. It then cannot be read-only, and its deferred checks can deadlock in the COMMIT. */
  #hasWritten = false;
  #isAborted = false;
  /** How many bytes the caller has sent in complete frames. */
  #position = 0;
  #executed: (Victim & { readonly position: number })[] = [];

  /** Call this after each frame of the caller. */
  noteFrame(length: number): void {
    this.#position += length;
  }

  /** Call this for the first Execute of a portal. */
  noteExecute(statement: string): void {
    const victims = this.#victimsOf(statement).map((victim) => ({ ...victim, position: this.#position }));
    if (this.#executed.length < maxStatements) this.#executed.push(...victims);
  }

  /** Call this for each ReadyForQuery. `isLatest` says that the caller has sent nothing since the request that it answers. */
  noteReady(status: string, isLatest: boolean): void {
    this.#isAborted = status === "E";
    if (status !== "T" && isLatest) this.#hasWritten = false;
  }

  /** The refusals of the request that ends with a Sync of this length. */
  ofSync(length: number): readonly Refusal[] {
    const end = this.#position + length;
    return this.#executed.splice(0).map((victim) => this.#refusal(victim, end - victim.position, () => failingExecute));
  }

  /** The refusals of a simple query, whose frame has this length. */
  ofQuery(query: string, length: number): readonly Refusal[] {
    this.#executed = [];
    const statements = splitStatements(query, "postgresql").slice(0, maxStatements);
    return statements.flatMap(({ start, text }) => {
      // A mistake of syntax would also fail the statements before it, whereas an unknown column is noticed in its turn.
      const substitute = (): Buffer => queryOf(`${query.slice(0, start)}SELECT ${unknownName}`);
      const victims = this.#victimsOf(statementWithoutValues(text, "postgresql"));
      return victims.map((victim) => this.#refusal(victim, length, substitute));
    });
  }

  #victimsOf(statement: string): readonly Victim[] {
    const hadWritten = this.#hasWritten;
    if (commit.test(statement) || /^(?:ROLLBACK|ABORT)(?!.* to )/i.test(statement)) {
      this.#hasWritten = false;
      return hadWritten && commit.test(statement) ? [{ error: "deadlock", command: "COMMIT" }] : [];
    }

    const command = lockingCommandOf(statement);
    const mayWrite = command !== undefined || callOfOwnFunction.test(statement);
    this.#hasWritten ||= mayWrite || /^(?:COPY|CREATE|ALTER|DROP|TRUNCATE|DO|EXECUTE)\b/.test(statement);
    if (!mayWrite) return [];

    const deadlock: Victim = { error: "deadlock", command: command ?? "SELECT" };
    return command === undefined || hadWritten ? [deadlock] : [deadlock, { error: "read-only", command }];
  }

  #refusal(victim: Victim, length: number, substitute: () => Buffer): Refusal {
    return {
      error: victim.error,
      length,
      carryOut: async (_, ask) => (this.#isAborted ? null : fail(victim, substitute(), ask)),
    };
  }
}
