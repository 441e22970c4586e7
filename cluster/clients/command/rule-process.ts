// Asks a client command for the two parts of its own rule that need no server: `draw` and `judge` (docs/clients.md).
//
//   request   {"id":7,"f":"draw","input":{"count":6,"seed":81723,"key":"k1","keys":["k0","k1"],"completed":[…]}}
//   answer    {"id":7,"ok":{"f":"book","input":12}}
//   request   {"id":9,"f":"judge","input":[{"index":0,"f":"book","outcome":"ok",…},…]}
//   answer    {"id":9,"ok":{"checked":41,"violations":[{"class":"sold twice","message":"…","operations":[3,8]}]}}
//
// Both go to one process, which gets no other request. So no fault reaches it, and it can keep state between its draws.
import * as v from "valibot";
import type { JsonValue, RuleJudgement } from "../../../history/index.js";
import type { ClientRequest, ClientRule, DrawPrompt } from "../../index.js";
import type { Conversation } from "./conversation.js";
import { printable, type Reply } from "./protocol.js";
import { adviceToRename, protocolFunctions } from "./user-data.js";

export interface RuleProcessOptions {
  readonly conversation: Conversation;
  /** The functions that the rule may draw. */
  readonly functions: readonly string[];
  /** The rule sees each key as the client's functions do, with this text before it. */
  readonly prefix: string;
  /** The time limit of the first draw, which includes the start of the process. */
  readonly startMs: number;
  /** Gets the reason why no further operation can be drawn. */
  readonly onFailure: (error: string) => void;
}

const drawMs = 5_000;
/** A verdict keeps at most this many violations of a rule, and this many characters of each message. */
const maxViolations = 100;
const maxMessageLength = 1_000;

function drawnSchemaOf(functions: readonly string[], keys: readonly string[]) {
  return v.strictObject(
    {
      f: v.picklist(functions, ({ input }) =>
        protocolFunctions.includes(String(input))
          ? adviceToRename(String(input))
          : `expected one of ${functions.join(", ")}`,
      ),
      input: v.optional(v.unknown(), null),
      key: v.nullish(v.picklist(keys, "expected one of the request's keys")),
    },
    "expected an object with f, and perhaps input and key",
  );
}

function judgementSchemaOf(operationCount: number) {
  const text = v.pipe(v.string("expected a text"), v.nonEmpty("expected a text"));
  const count = v.pipe(v.number("expected a whole number"), v.integer("expected a whole number"), v.minValue(0));
  const index = v.pipe(count, v.maxValue(operationCount - 1, "expected the index of an operation"));
  const operations = v.pipe(
    v.array(index, "expected the indices of the operations that show the violation"),
    v.nonEmpty("expected at least one index"),
  );
  const violation = v.strictObject(
    { class: text, message: text, operations },
    "expected class, message and operations",
  );

  return v.strictObject(
    { checked: count, violations: v.nullish(v.array(violation, "expected a list"), []) },
    "expected an object with checked and violations",
  );
}

/** The value of a reply, or a sentence that says why the rule has given none. */
function valueIn<Schema extends v.GenericSchema>(name: string, reply: Reply, schema: Schema) {
  if (reply.kind !== "ok") return { error: `the rule's ${name} failed: ${reply.error}` };

  const parsed = v.safeParse(schema, reply.output, { abortEarly: true });
  if (parsed.success) return { value: parsed.output };

  const [issue] = parsed.issues;
  const problem = [v.getDotPath(issue), issue.message].filter((part) => part !== null).join(": ");
  return { error: `the rule's ${name} answered \`${printable(JSON.stringify(reply.output))}\`: ${printable(problem)}` };
}

const milliseconds = (timeNs: number): number => timeNs / 1e6;

export class RuleProcess implements ClientRule {
  /** Resolves when the latest request has its reply. The process takes only one at a time. */
  #idle: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  constructor(private readonly options: RuleProcessOptions) {}

  async draw({ count, seed, key, keys, completed }: DrawPrompt): Promise<ClientRequest | null> {
    const { functions, prefix, startMs, onFailure } = this.options;
    const prefixedKeys = keys.map((name) => prefix + name);
    const input = {
      count,
      seed,
      key: prefix + key,
      keys: prefixedKeys,
      completed: completed.map((operation) => this.#fieldsOf(operation)),
    };

    const reply = await this.#ask("draw", input, count === 0 ? startMs : drawMs);
    const { value, error } = valueIn("draw", reply, drawnSchemaOf(functions, prefixedKeys));
    if (value !== undefined)
      return { function: value.f, key: value.key?.slice(prefix.length) ?? key, input: value.input as JsonValue };

    if (!this.#isClosed) onFailure(error);
    return null;
  }

  readonly judge: ClientRule["judge"] = async (operations, limitMs): Promise<RuleJudgement> => {
    const input = operations.map((operation) => ({
      index: operation.index,
      process: operation.process,
      node: operation.node,
      ...this.#fieldsOf(operation),
      call_ms: milliseconds(operation.callNs),
      return_ms: operation.returnNs === null ? null : milliseconds(operation.returnNs),
      final: operation.phase === "final-read",
    }));

    const reply = await this.#ask("judge", input, limitMs);
    const { value, error } = valueIn("judge", reply, judgementSchemaOf(operations.length));
    if (value === undefined) return { checked: 0, violations: [], error };

    const violations = value.violations.slice(0, maxViolations).map((violation) => ({
      class: printable(violation.class),
      message: printable(violation.message, maxMessageLength),
      count: value.violations.filter((other) => other.class === violation.class).length,
      operations: [...new Set(violation.operations)].toSorted((one, other) => one - other),
    }));
    return { checked: value.checked, violations };
  };

  close(): Promise<void> {
    this.#isClosed = true;
    return this.options.conversation.close();
  }

  /** The fields that an operation has both in a draw's `completed` and in the history. */
  #fieldsOf({ function: f, key, input, outcome, output }: DrawPrompt["completed"][number]) {
    return {
      f,
      key: typeof key === "string" ? this.options.prefix + key : key,
      input,
      outcome,
      output,
    };
  }

  #ask(f: string, input: JsonValue, limitMs: number): Promise<Reply> {
    const { conversation } = this.options;
    const reply = this.#idle.then((): Reply | Promise<Reply> =>
      conversation.isBusy
        ? { kind: "silence", error: "its process has not answered an earlier request" }
        : conversation.ask({ f, input }, limitMs),
    );
    this.#idle = reply;
    return reply;
  }
}
