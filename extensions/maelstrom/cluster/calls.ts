// Translates between the operations of a history and the messages of Maelstrom's workloads. For example, a `get` of key
// 3 becomes {"type":"read","key":3}, and the reply {"type":"read_ok","value":5} gives the output 5.
//
// Source: doc/workloads.md of Maelstrom. A reply must have exactly the fields that this document names.
import * as v from "valibot";
import type { ClientRequest } from "../../../cluster/index.js";
import { fieldOf, transactionFunction, type JsonValue } from "../../../history/index.js";
import { errorCodes, identityOf, isJsonObject, type Body } from "./protocol.js";

/** One request, and how to read its reply. */
export interface Call {
  /** The body of the request, without its `msg_id`. */
  readonly request: Body & { readonly type: string };
  /**
   * The one field that a right reply has besides its type and ids, or null if it has none. `shown` stands for the
   * field's value in error messages.
   */
  readonly expects: { readonly field: string; readonly shown: string } | null;
  /** Set if the reply may hold any numbers. Otherwise a whole number must be written as an integer. */
  readonly takesFloats?: true;
  /**
   * Returns the operation's output, or undefined if the reply is malformed. `exact` is the same reply, but with each
   * number as it was written (`exactBody` in protocol.ts).
   */
  output(reply: Body, exact: Body): JsonValue | undefined;
  /** By error code: the output of an operation that counts as `ok` with this error, as a read of a missing key does. */
  readonly answers?: Readonly<Record<number, JsonValue>>;
}

/** A call whose reply only acknowledges it. The operation then has this `output`. */
export const acknowledged = (request: Call["request"], output: JsonValue = null): Call => ({
  request,
  expects: null,
  output: () => output,
});

/** A call whose output is one field of the reply, which must fit `schema`. */
function callForField(request: Call["request"], field: string, shown: string, schema: v.GenericSchema): Call {
  return {
    request,
    expects: { field, shown },
    output(reply) {
      const parsed = v.safeParse(schema, reply[field]);
      return parsed.success && field in reply ? (parsed.output as JsonValue) : undefined;
    },
  };
}

const integer = v.pipe(v.number(), v.safeInteger());
/** Go writes an empty list or map as null. Maelstrom accepts that only for a list, so only `list` takes null. */
const list = (item: v.GenericSchema = v.unknown()) => v.nullable(v.array(item), []);
const map = (item: v.GenericSchema) => v.pipe(v.unknown(), v.check(isJsonObject), v.record(v.string(), item));

/** For each function of a workload: how a request of that function becomes a call. */
export type Calls = Readonly<Record<string, (request: ClientRequest) => Call>>;

/**
 * The call of a transaction, whose reply must repeat its steps with the values that its reads found. Such a value must
 * fit `readSchema`, and `shownRead` stands for it in error messages.
 */
const transactionCalls = (shownRead: string, readSchema: v.GenericSchema): Calls => ({
  [transactionFunction]: ({ input }) => {
    const steps = (input as readonly (readonly [string, number, number | null])[]).map(([action, key, value]) =>
      v.strictTuple([v.literal(action), v.literal(key), value === null ? readSchema : v.literal(value)]),
    );
    const shownReply = JSON.stringify(input).replaceAll("null", shownRead);
    return callForField({ type: "txn", txn: input }, "txn", shownReply, v.strictTuple(steps));
  },
});

/** The calls of each of Maelstrom's workloads. */
export const calls = {
  echo: {
    echo: ({ input }) => callForField({ type: "echo", echo: input }, "echo", JSON.stringify(input), v.unknown()),
  },
  uniqueIds: {
    generate: () => ({
      request: { type: "generate" },
      expects: { field: "id", shown: "<any value>" },
      takesFloats: true,
      // The id is recorded as text. An id may have 64 bits, and as a number in the history it would keep only 53.
      output: (reply, exact) => ("id" in reply ? identityOf(exact["id"]) : undefined),
    }),
  },
  broadcast: {
    broadcast: ({ input }) => acknowledged({ type: "broadcast", message: input }),
    get: () => callForField({ type: "read" }, "messages", "[<each message>]", list()),
  },
  set: {
    add: ({ input }) => acknowledged({ type: "add", element: input }),
    get: () => callForField({ type: "read" }, "value", "[<each element>]", list()),
  },
  counter: {
    add: ({ input }) => acknowledged({ type: "add", delta: input }),
    get: () => callForField({ type: "read" }, "value", "<an integer>", integer),
  },
  kafka: {
    send: ({ key, input }) => callForField({ type: "send", key, msg: input }, "offset", "<an integer>", integer),
    poll: ({ input }) =>
      callForField(
        { type: "poll", offsets: input },
        "msgs",
        "{<key>:[[<offset>,<message>],…]}",
        map(list(v.strictTuple([integer, v.unknown()]))),
      ),
    commit: ({ input }) => acknowledged({ type: "commit_offsets", offsets: input }),
    "list-committed": ({ input }) =>
      callForField({ type: "list_committed_offsets", keys: input }, "offsets", "{<key>:<offset>}", map(integer)),
  },
  registers: {
    get: ({ key }) => ({
      ...callForField({ type: "read", key }, "value", "<the value>", v.unknown()),
      answers: { [errorCodes["key-does-not-exist"]]: null },
    }),
    put: ({ key, input }) => acknowledged({ type: "write", key, value: input }),
    cas: ({ key, input }) => ({
      ...acknowledged(
        { type: "cas", key, from: fieldOf(input, "expected"), to: fieldOf(input, "new") },
        { status: "ok" },
      ),
      // Many programs do not tell these two errors apart, and either says that the comparison failed.
      answers: {
        [errorCodes["key-does-not-exist"]]: { status: "mismatch" },
        [errorCodes["precondition-failed"]]: { status: "mismatch" },
      },
    }),
  },
  "list-append": transactionCalls("<the list>", v.nullable(v.array(integer))),
  "rw-register": transactionCalls("<the value or null>", v.nullable(integer)),
} satisfies Record<string, Calls>;
