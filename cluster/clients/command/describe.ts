// Starts a client command (the user's client in any language, see docs/clients.md) once, and sends it the request
// `describe` to learn which functions and features it has. The run's plan depends on the answer, so this happens before
// any node runs. A client that does not know `describe` is taken to support only `get` and `put`.
import * as v from "valibot";
import { runsInImage, UsageError, within } from "../../../common/index.js";
import {
  settledFunction,
  type AdminAction,
  type DescribedRule,
  type PlanDefaults,
  type StartClient,
} from "../../index.js";
import { fieldOf, type JsonValue } from "../../../history/index.js";
import { Conversation } from "./conversation.js";
import { seeProtocol, printable, type Reply } from "./protocol.js";
import { assertShellAvailable, startHere } from "./start.js";
import { problemOfNames, protocolFunctions } from "./user-data.js";

export interface DescribeOptions {
  /** Further variables for each process of the client. */
  readonly environment?: Readonly<Record<string, string>> | undefined;
  /** Starts the process that is asked. Default: it runs on this machine. */
  readonly start?: StartClient | undefined;
}

/** A client command, together with its answer to `describe`. */
export interface DescribedClient {
  /** The shell command that starts one process of the client. */
  readonly command: string;
  /** Further environment variables for each of its processes. */
  readonly environment: Readonly<Record<string, string>>;
  /** The functions that workloads may call. */
  readonly functions: readonly string[];
  /** The client answers the request `setup`. */
  readonly hasSetUp: boolean;
  /** The client answers the request `status`, which names the leader. */
  readonly hasStatus: boolean;
  /** The client answers the request `digest`, by which replicas are compared. */
  readonly hasDigest?: boolean;
  /** Present if the client answers the request `judge`, and so has a rule of its own. */
  readonly rule?: DescribedRule | undefined;
  /** The admin actions that the client can perform, by name. */
  readonly admin_actions?: Readonly<Record<string, Pick<AdminAction, "on" | "nodes">>> | undefined;
  /** The client chooses a node by itself. */
  readonly routes: boolean;
  /** Only the leader answers operations, and the clients of all other nodes get errors. */
  readonly only_leader_serves?: boolean | undefined;
  /** The functions that the client may answer from a cache. */
  readonly buffered?: readonly string[] | undefined;
  /** The longest text that the client can store as a value. */
  readonly max_value_bytes?: number | undefined;
  /** The names of the environment variables that `--set` may give the client. */
  readonly settings: readonly string[];
  /** The workload that the client asks for, unless the plan names another. */
  readonly workload?: string | undefined;
  /** The options that the client gives that workload, such as what the application promises. */
  readonly workloadOptions?: PlanDefaults["workload_options"];
  /** The consistency model that the system promises to this client. */
  readonly consistency?: string | undefined;
  /** A line for the user, if the client did not describe itself and Minos has assumed the defaults. */
  readonly note?: string | undefined;
}

// The schemas of the answer to `describe`. `on` says whether only the leader can perform an admin action, or any node.
const name = v.pipe(v.string(), v.regex(/^[\w-]{1,64}$/, "expected a name of letters, digits, - and _"));
const on = v.optional(v.picklist(["leader", "any"], 'expected "leader" or "any"'), "any");
const adminAction = v.strictObject({ on, nodes: v.optional(v.array(v.string())) }, "expected some of on and nodes");
const answerSchema = v.nullable(
  v.strictObject(
    {
      protocol: v.optional(v.literal(2, "expected 2")),
      functions: v.nullish(v.array(name), ["get", "put"]),
      reads: v.nullish(v.array(name), []),
      routes: v.nullish(v.boolean(), false),
      only_leader_serves: v.optional(v.boolean()),
      buffered: v.optional(v.array(name)),
      max_value_bytes: v.optional(v.pipe(v.number(), v.integer(), v.minValue(1))),
      admin_actions: v.optional(v.record(name, adminAction, 'expected an object such as {"compact":{"on":"any"}}')),
      settings: v.nullish(v.array(name), []),
      // As in a plan file, a workload is a name, or a name with options.
      workload: v.nullish(
        v.union(
          [
            v.pipe(
              name,
              v.transform((workloadName) => ({ name: workloadName, options: undefined })),
            ),
            v.strictObject({
              name,
              options: v.optional(
                v.record(
                  v.string(),
                  v.custom<JsonValue>(() => true),
                ),
              ),
            }),
          ],
          'expected a name, or an object such as {"name":"effects","options":{"promise":"at-least-once"}}',
        ),
      ),
      consistency: v.nullish(v.string()),
    },
    "expected an object with some of functions, reads, routes, only_leader_serves, buffered, max_value_bytes, admin_actions, settings, workload, consistency and protocol",
  ),
  {},
);

/** Without a rule, `settled` is a function like any other, which tells the workload `effects` that no work is left. */
const settlesEffects = (name: string, functions: readonly string[]): boolean =>
  name === settledFunction && functions.includes("submit") && !functions.includes("judge");

const hintInImage =
  "the image of Minos has only Node.js and Python without libraries; a client that needs more gets a service of its own (docs/compose.md#your-client)";

/** The time limit for the answer of the first process. It is long, because the command may first compile the client. */
const firstStartMs = 180_000;
/**
 * If the answer takes longer than this, Minos closes the client's input. A client that has forgotten to flush its
 * output then exits, and its buffered answer appears.
 */
const promptAnswerMs = 3_000;
/** How long Minos waits for such a buffered answer after it has closed the input. */
const flushMs = 500;
/** The limit for a further process, which need not be compiled again. */
const secondStartMs = 10_000;

/**
 * Starts a client command once, and asks it what it can do (docs/clients.md). Give the result to `withClient` or
 * `runningSystem`. The option `environment` sets variables for the client.
 *
 * Rejects with UsageError if the client does not start, or breaks the protocol.
 *
 * @example
 * ```ts
 * import { describeClient } from "minos-suite";
 *
 * const client = await describeClient("python3 client.py");
 * console.log(client.functions); // such as ["get", "put", "cas"]
 * ```
 */
export async function describeClient(command: string, options: DescribeOptions = {}): Promise<DescribedClient> {
  const { environment = {}, start = startHere } = options;
  if (options.start === undefined) assertShellAvailable();

  const conversations: Conversation[] = [];
  const startProcess = (): Conversation => {
    const conversation = new Conversation(start(command, environment), { overdueMs: 0 });
    conversations.push(conversation);
    return conversation;
  };

  try {
    const reply = await firstReply(startProcess);
    // A client may crash on `describe` because it does not know that request. That is tolerated if it can run at all.
    // But a program that exits with code 0 and gives no answer is not a client.
    const hasFailedOnDescribe = reply.kind === "exit" && (await conversations.at(-1)?.ended) !== 0;
    const isTolerated = hasFailedOnDescribe && (await runsWithoutInput(startProcess()));
    const isUnusable = reply.kind === "mistake" || reply.kind === "silence" || (reply.kind === "exit" && !isTolerated);
    const mayLackLibrary = reply.kind === "exit" && options.start === undefined && runsInImage();
    if (isUnusable)
      throw new UsageError(
        `--client ${printable(command)}: ${reply.error}`,
        mayLackLibrary ? hintInImage : seeProtocol,
      );

    const answer = reply.kind === "ok" ? reply.output : {};
    const { protocol, functions, reads, workload, consistency, ...otherFields } = v.parse(answerSchema, answer);
    if (functions.includes("judge") && protocol === undefined) throw refusalOfOlderRule(command);

    return {
      ...otherFields,
      command,
      environment,
      functions: functions.filter((name) => !protocolFunctions.includes(name) || settlesEffects(name, functions)),
      hasSetUp: functions.includes("setup"),
      hasStatus: functions.includes("status"),
      hasDigest: functions.includes("digest"),
      workload: workload?.name,
      workloadOptions: workload?.options,
      rule: functions.includes("judge")
        ? { reads, draws: functions.includes("draw"), settles: functions.includes(settledFunction) }
        : undefined,
      consistency: consistency ?? undefined,
      note: reply.kind === "ok" && reply.output !== null ? undefined : noteOn(reply),
    };
  } finally {
    await Promise.all(conversations.map((conversation) => conversation.close()));
  }
}

/**
 * A rule gets the outcome of each operation, and version 1 of the protocol spells `info` as `unknown`. A rule that compares with that
 * word would take an indeterminate write for a failed one, and so accuse a correct system or overlook a bug. Minos cannot
 * see which word a rule uses, so a client with a rule must declare the version of the protocol.
 */
const refusalOfOlderRule = (command: string): UsageError =>
  new UsageError(
    `--client ${printable(command)}: its rule may expect the outcome "unknown", which is now called "info"`,
    'let the rule compare outcomes with "info", and then add "protocol":2 to the answer to describe; with a library from minos init, pass that field to serve (in Go, in Description)',
  );

/** The line that tells the user why Minos has assumed the defaults for this client. */
function noteOn(reply: Reply): string {
  const reason = reply.kind === "exit" ? reply.error : "the client does not know describe";
  return `Minos assumes only get and put, no setup, no status and no routing (${seeProtocol}), because ${reason}`;
}

/**
 * Checks the answer to `open`. A client may wrongly put the fields of `describe` there. The plan is already made by
 * then, so Minos reports a mistake instead of ignoring them. Returns null if the answer has none of these fields.
 */
export const problemOfOpen = (output: JsonValue): string | null =>
  Object.keys(answerSchema.wrapped.entries).some((field) => fieldOf(output, field) !== undefined)
    ? 'but Minos needs this before open. Give it as the answer to {"id":1,"f":"describe"}, and answer open with "ok":null'
    : null;

/**
 * Sends `describe`, and returns the reply. If none comes promptly, this finds out whether the client is only slow to
 * start, or does not flush its output.
 */
async function firstReply(startProcess: () => Conversation): Promise<Reply> {
  const first = startProcess();
  const reply = first.ask({ f: "describe" }, firstStartMs, problemOfDescription);
  const promptReply = await within(promptAnswerMs, reply);
  if (promptReply !== null) return promptReply;

  first.endInput();
  const isStillStarting = (await within(flushMs, reply)) === null;
  if (isStillStarting) return reply;

  // The answer came right after the input was closed. Either the client does not flush, or its start happened to end
  // just then. A second process, whose input stays open, shows which: without flushes it stays silent.
  return startProcess().ask({ f: "describe" }, secondStartMs, problemOfDescription);
}

/**
 * Whether the process exits with code 0 when it gets no request at all. That is true of a client that only crashes on
 * requests that it does not know, and false of one that cannot start.
 */
async function runsWithoutInput(conversation: Conversation): Promise<boolean> {
  conversation.endInput();
  return (await within(secondStartMs, conversation.ended)) === 0;
}

function problemOfDescription(output: JsonValue): string | null {
  const parsed = v.safeParse(answerSchema, output, { abortEarly: true });
  if (parsed.success) return problemOfRule(parsed.output);

  const [issue] = parsed.issues;
  const path = v.getDotPath(issue);
  const problem = path === null ? issue.message : `${path}: ${issue.message}`;
  return `which does not describe it: ${printable(problem, 200)}`;
}

/** Says what is wrong with the parts of a description that belong to a rule of the client's own, or returns null. */
function problemOfRule({
  functions,
  reads,
}: Readonly<Record<"functions" | "reads", readonly string[]>>): string | null {
  const clash = functions.includes("judge") ? problemOfNames(functions, reads) : null;
  if (clash !== null) return clash;

  const called = functions.filter((functionName) => !protocolFunctions.includes(functionName));
  const unlisted = reads.find((functionName) => !called.includes(functionName));
  if (unlisted !== undefined) return `whose "reads" has ${unlisted}, which is none of the client's own functions`;

  if (functions.includes("judge"))
    return called.length > reads.length ? null : "but a rule needs a function that changes something";
  const partOfRule = ["draw", settledFunction].find(
    (name) => functions.includes(name) && !settlesEffects(name, functions),
  );
  return partOfRule === undefined ? null : `but ${partOfRule} belongs to a rule of your own, which also needs judge`;
}
