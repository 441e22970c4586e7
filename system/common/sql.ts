// The client for every SQL database of the catalogue. All keys are rows of one table, `items`. A transaction of a
// workload is a list of steps (read, write or append), and each step is one statement. What differs between databases
// is in a `Dialect`.
import { Socket } from "node:net";
import { unlessAborted } from "../../common/index.js";
import {
  pooledRequester,
  libraryClient,
  NotSent,
  transactionFunction,
  type Address,
  type Client,
  type ClientRequest,
  type DigestSite,
  type JsonValue,
  type KnownError,
  type MicroOperation,
} from "../../cluster/index.js";
import { bankFunctions, performBank } from "./bank.js";

/** Each row is a list of its columns. */
export type Rows = readonly (readonly unknown[])[];
/** Sends one statement with the values of its parameters, and resolves with its rows. */
export type Query = (statement: string, values?: readonly string[]) => Promise<Rows>;

/**
 * Connects a new socket to the address, logs in over it with the database's client library, and returns its `Query`.
 */
export type Driver = (socket: Socket, address: Address) => Promise<Query>;

export interface Dialect {
  readonly driver: Driver;
  readonly errors: readonly KnownError[];
  /** The statement that begins a transaction. */
  readonly begin: string;
  /** The statement for each kind of step. Its parameters are the key and, for a write, the text to store. */
  readonly steps: Readonly<Record<MicroOperation[0], string>>;
}

/** The column `v` holds a register's value as JSON. For a list it has a comma before each element, as in `,1,2`. */
export const createTable = "CREATE TABLE IF NOT EXISTS items (k VARCHAR(100) PRIMARY KEY, v TEXT NOT NULL)";

export const sqlFunctions = [transactionFunction, ...bankFunctions];

/**
 * A connection that is logged in. Minos creates the socket itself, so that it can destroy it at once. A library's own
 * `close` would wait for the server, which may be paused or cut off.
 */
export interface Session {
  readonly socket: Socket;
  readonly query: Query;
}

export async function openSession(driver: Driver, address: Address, signal: AbortSignal): Promise<Session> {
  const socket = new Socket().setNoDelay().on("error", () => undefined);
  try {
    return { socket, query: await unlessAborted(signal, driver(socket, address)) };
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

export function sqlClient(dialect: Dialect, address: Address): Client {
  return libraryClient({
    errors: dialect.errors,
    async open(signal) {
      const session = await openSession(dialect.driver, address, signal);
      return {
        perform: (request) => transact(dialect, session, request),
        isOpen: () => session.socket.writable,
        close: () => session.socket.destroy(),
      };
    },
  });
}

/**
 * Runs the request as one transaction. Its outcome is unknown only if it has written and its COMMIT fails. Any other
 * error is thrown as `NotSent`, which gives the outcome `fail`, because a transaction that was never committed has no
 * effect.
 */
async function transact(dialect: Dialect, { socket, query }: Session, request: ClientRequest) {
  const completedSteps: MicroOperation[] = [];
  const perform = async (step: MicroOperation): Promise<MicroOperation> => {
    const answer = await performStep(dialect, query, step);
    completedSteps.push(answer);
    return answer;
  };

  let mayHaveWritten = false;
  try {
    await query(dialect.begin);
    // The output of a plain transaction is `completedSteps`, which `perform` fills. A bank operation has its own
    // output.
    let output: JsonValue = completedSteps;
    if (bankFunctions.includes(request.function)) output = await performBank(request, perform);
    else for (const step of request.input as readonly MicroOperation[]) await perform(step);
    mayHaveWritten = completedSteps.some(([action]) => action !== "r");
    await query("COMMIT");
    return output;
  } catch (error) {
    // The transaction must be rolled back, because in MariaDB the next BEGIN would commit what it has done so far.
    await query("ROLLBACK").catch(() => socket.destroy());
    throw mayHaveWritten ? error : new NotSent(error);
  }
}

async function performStep({ steps }: Dialect, query: Query, step: MicroOperation): Promise<MicroOperation> {
  const [action, key, value] = step;
  if (action === "r") return [action, key, valueOf(await query(steps.r, [JSON.stringify(key)]))];

  const separator = action === "append" ? "," : "";
  await query(steps[action], [JSON.stringify(key), separator + JSON.stringify(value)]);
  return step;
}

/**
 * Decodes the row of a key. Damaged text, or the joined text of several rows for one key, is returned as a string that
 * no client has written. Throwing instead would record the read as failed, and hide the wrong data from the checker.
 */
function valueOf(rows: Rows): JsonValue {
  if (rows.length === 0) return null;
  const text = rows.map(([column]) => String(column)).join(" and ");
  try {
    return JSON.parse(text.startsWith(",") ? `[${text.slice(1)}]` : text) as JsonValue;
  } catch {
    return text;
  }
}

/** Sends one statement that is not part of the history, such as one for a node's status. */
export type Ask = (address: Address, statement: string, signal: AbortSignal) => Promise<Rows>;

export const sqlRequester = (driver: Driver): Ask =>
  pooledRequester((address, signal) => openSession(driver, address, signal));

/**
 * Builds a system's `digest`, which reads all rows of one node so that the replicas can be compared.
 * `positionStatement` asks how far the node has applied the changes; the last column of its first row is the answer.
 */
export const sqlDigest =
  (ask: Ask, positionStatement: string) =>
  async ({ admin, signal }: DigestSite) => ({
    data: Object.fromEntries((await ask(admin, "SELECT k, v FROM items", signal)) as readonly [string, string][]),
    position: String((await ask(admin, positionStatement, signal))[0]?.at(-1)),
  });
