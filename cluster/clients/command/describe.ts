// Asks a client what it can do. A plan needs that before any node runs.
import * as v from "valibot";
import { UsageError, within } from "../../../common/index.js";
import { type AdminAction, type StartClient } from "../../index.js";
import { fieldOf, type JsonValue } from "../../../history/index.js";
import { Conversation } from "./conversation.js";
import { seeProtocol, shown, type Reply } from "./protocol.js";
import { assertShellAvailable, startHere } from "./start.js";

export interface DescribeOptions {
  /** Further variables for each process of the client. */
  readonly environment?: Readonly<Record<string, string>> | undefined;
  /** Starts the process that is asked. Default: it runs on this machine. */
  readonly start?: StartClient | undefined;
  /** Starts nothing, and assumes a client with `get` and `put` that knows the given variables. */
  readonly isDryRun?: boolean | undefined;
}

export interface DescribedClient {
  readonly command: string;
  readonly environment: Readonly<Record<string, string>>;
  /** The functions that workloads may call. */
  readonly functions: readonly string[];
  readonly hasSetUp: boolean;
  readonly hasStatus: boolean;
  readonly hasDigest?: boolean;
  readonly admin_actions?: Readonly<Record<string, Pick<AdminAction, "on" | "nodes">>> | undefined;
  /** It chooses a node by itself. */
  readonly routes: boolean;
  /** The functions that it may answer from a cache. */
  readonly buffered?: readonly string[] | undefined;
  /** The variables that `--set` may give it. */
  readonly settings: readonly string[];
  readonly workload?: string | undefined;
  readonly consistency?: string | undefined;
  /** Why Minos had to guess all this, if the user should know. */
  readonly note?: string | undefined;
}

const name = v.pipe(v.string(), v.regex(/^[\w-]{1,64}$/, "expected a name of letters, digits, - and _"));
const on = v.optional(v.picklist(["leader", "any"], 'expected "leader" or "any"'), "any");
const adminAction = v.strictObject({ on, nodes: v.optional(v.array(v.string())) }, "expected some of on and nodes");
const answerSchema = v.nullable(
  v.strictObject(
    {
      functions: v.nullish(v.array(name), ["get", "put"]),
      routes: v.nullish(v.boolean(), false),
      buffered: v.optional(v.array(name)),
      admin_actions: v.optional(v.record(name, adminAction, 'expected an object such as {"compact":{"on":"any"}}')),
      settings: v.nullish(v.array(name), []),
      workload: v.nullish(name),
      consistency: v.nullish(v.string()),
    },
    "expected an object with some of functions, routes, buffered, admin_actions, settings, workload and consistency",
  ),
  {},
);
const ofProtocol = ["describe", "open", "setup", "status", "digest", "admin"];

/** The first start may compile the client. */
const firstStartMs = 180_000;
/** After this time, the end of its input shows whether a client holds its answer back. */
const promptMs = 3_000;
const flushMs = 500;
const secondStartMs = 10_000;

/**
 * Starts a client in any language once, and asks what it can do (docs/clients.md). `environment` gives it variables.
 * Rejects with UsageError if it does not start or breaks the protocol.
 */
export async function describeClient(command: string, options: DescribeOptions = {}): Promise<DescribedClient> {
  const { environment = {}, start = startHere } = options;
  const assumed = { command, environment, functions: ["get", "put"], settings: Object.keys(environment) };
  if (options.isDryRun === true) return { ...assumed, hasSetUp: false, hasStatus: false, routes: false };
  if (options.start === undefined) assertShellAvailable();
  const begun: Conversation[] = [];
  const begin = (): Conversation => {
    const conversation = new Conversation(start(command, environment), { overdueMs: 0 });
    begun.push(conversation);
    return conversation;
  };
  try {
    const reply = await firstReply(begin);
    // A program that ends with code 0 and no answer is no client at all.
    const hasStumbled = reply.kind === "exit" && (await begun.at(-1)?.ended) !== 0;
    const isTolerated = hasStumbled && (await runsWithoutInput(begin()));
    if (reply.kind === "mistake" || reply.kind === "silence" || (reply.kind === "exit" && !isTolerated))
      throw new UsageError(`--client ${shown(command)}: ${reply.error}`, seeProtocol);
    const { functions, workload, consistency, ...told } = v.parse(
      answerSchema,
      reply.kind === "ok" ? reply.output : {},
    );
    return {
      ...told,
      command,
      environment,
      functions: functions.filter((one) => !ofProtocol.includes(one)),
      hasSetUp: functions.includes("setup"),
      hasStatus: functions.includes("status"),
      hasDigest: functions.includes("digest"),
      workload: workload ?? undefined,
      consistency: consistency ?? undefined,
      note: reply.kind === "ok" && reply.output !== null ? undefined : noteOn(reply),
    };
  } finally {
    await Promise.all(begun.map((conversation) => conversation.close()));
  }
}

function noteOn(reply: Reply): string {
  const why = reply.kind === "exit" ? reply.error : "the client does not know describe";
  return `Minos assumes only get and put, no setup, no status and no routing (${seeProtocol}), because ${why}`;
}

/** The plan is made before `open`, so a declaration there comes too late. It must not go unnoticed. */
export const problemOfOpen = (output: JsonValue): string | null =>
  Object.keys(answerSchema.wrapped.entries).some((field) => fieldOf(output, field) !== undefined)
    ? 'but Minos needs this before open. Give it as the answer to {"id":1,"f":"describe"}, and answer open with "ok":null'
    : null;

async function firstReply(begin: () => Conversation): Promise<Reply> {
  const first = begin();
  const asked = first.ask({ f: "describe" }, firstStartMs, problemOf);
  const prompt = await within(promptMs, asked);
  if (prompt !== null) return prompt;
  first.endInput();
  if ((await within(flushMs, asked)) === null) return asked;
  // Either it did not flush, or it has just finished its start.
  return begin().ask({ f: "describe" }, secondStartMs, problemOf);
}

/** Tells a client that stumbles over an unknown request from one that cannot start. */
async function runsWithoutInput(conversation: Conversation): Promise<boolean> {
  conversation.endInput();
  return (await within(secondStartMs, conversation.ended)) === 0;
}

function problemOf(output: JsonValue): string | null {
  const [issue] = v.safeParse(answerSchema, output, { abortEarly: true }).issues ?? [];
  if (issue === undefined) return null;
  return `which does not describe it: ${shown([v.getDotPath(issue) ?? [], issue.message].flat().join(": "), 200)}`;
}
