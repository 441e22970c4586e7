// Seven lies of clients. Each is a state machine over calls and replies, without clocks or sockets.
// The seed decides when it lies: first within `firstWithin` opportunities, then about once in
// `oneIn`. So most answers around a lie are true.
import type { ClientReply, ClientRequest, NodeName } from "../cluster/index.js";
import { fieldOf, type JsonValue, type Random } from "../history/index.js";

interface LieKind {
  readonly meaning: string;
  /** Functions that both the workload and the system must have. */
  readonly needs: readonly string[];
  readonly oneIn: number;
  /** Creates a handler with fresh state. */
  readonly begin: (random: Random) => Handler;
}

const kinds = {
  "stale-read": {
    meaning: "a read answers the version before the current one",
    needs: ["get"],
    oneIn: 20,
    begin: staleRead,
  },
  "dropped-put": {
    meaning: "a put is acknowledged and never reaches the system",
    needs: ["get", "put"],
    oneIn: 20,
    begin: droppedPut,
  },
  "late-put": {
    meaning: "a put that was acknowledged is applied once more, 50 to 500 ms later",
    needs: ["get", "put"],
    oneIn: 20,
    begin: latePut,
  },
  "forked-cas": {
    meaning: "a second cas that expects the same value is acknowledged too",
    needs: ["cas"],
    oneIn: 10,
    begin: forkedCas,
  },
  "failed-but-applied": {
    meaning: "a write that was applied is reported as certainly not applied",
    needs: ["get"],
    oneIn: 20,
    begin: failedButApplied,
  },
  "read-from-nowhere": {
    meaning: "a read answers a value that no client ever wrote",
    needs: ["get"],
    oneIn: 20,
    begin: readFromNowhere,
  },
  "swapped-replies": {
    meaning: "two reads under way at once get each other's answers",
    needs: ["get"],
    oneIn: 20,
    begin: swappedReplies,
  },
} satisfies Readonly<Record<string, LieKind>>;
export type LieName = keyof typeof kinds;
export const lieKinds: Readonly<Record<LieName, LieKind>> = kinds;
export const lieNames = Object.keys(kinds) as readonly LieName[];

/** Why these functions do not allow the lie; null if they do. */
export function whyNotApplicable(lie: LieName, functions: readonly string[]): string | null {
  const lacking = lieKinds[lie].needs.filter((name) => !functions.includes(name));
  return lacking.length === 0 ? null : `there is no ${lacking.join(" and no ")}`;
}

/** The caller's original request, with a unique `id`. */
export interface LiedCall extends ClientRequest {
  readonly id: number;
  readonly thread: number;
  readonly node: NodeName;
}

export type LieEvent =
  | { readonly type: "call"; readonly call: LiedCall }
  | { readonly type: "reply"; readonly call: LiedCall; readonly reply: ClientReply }
  | { readonly type: "wake"; readonly token: number };

export type LieEffect =
  /** Sends a request through the call's own client. */
  | { readonly type: "ask"; readonly call: LiedCall; readonly request: ClientRequest }
  /** Answers the caller. Without this effect, a reply is held back. */
  | { readonly type: "answer"; readonly call: LiedCall; readonly reply: ClientReply }
  /** Sends a request through a client that is not recorded. */
  | { readonly type: "ask-in-secret"; readonly node: NodeName; readonly request: ClientRequest }
  | { readonly type: "wake"; readonly atMs: number; readonly token: number }
  | { readonly type: "told"; readonly call: LiedCall; readonly truth: JsonValue; readonly staleMs: number | null };

export interface Lie {
  /** Eventually sends every call and delivers every reply. */
  handle(event: LieEvent, nowMs: number): readonly LieEffect[];
  /** Chances to lie so far, taken or not. */
  readonly opportunities: number;
}

const firstWithin = 10;

/** When to lie: the gaps between lies are uniform between 1 and twice the mean. */
class Pace {
  opportunities = 0;
  #left: number;
  constructor(
    readonly random: Random,
    readonly oneIn: number,
  ) {
    this.#left = random.integer(1, firstWithin);
  }
  /** Counts an opportunity, and returns whether to lie now. */
  take(): boolean {
    this.opportunities += 1;
    this.#left -= 1;
    if (this.#left > 0) return false;
    this.#left = this.random.integer(1, 2 * this.oneIn - 1);
    return true;
  }
}

/** Returns the effects of a lie, or null to pass the event on unchanged. */
type Handler = (event: LieEvent, nowMs: number, pace: Pace) => readonly LieEffect[] | null;

export function createLie(name: LieName, random: Random): Lie {
  const { oneIn, begin } = lieKinds[name];
  const pace = new Pace(random, oneIn);
  const handler = begin(random);
  return {
    handle: (event, nowMs) => handler(event, nowMs, pace) ?? honestly(event),
    get opportunities() {
      return pace.opportunities;
    },
  };
}

function honestly(event: LieEvent): readonly LieEffect[] {
  if (event.type === "call") return [{ type: "ask", call: event.call, request: event.call }];
  if (event.type === "reply") return [{ type: "answer", call: event.call, reply: event.reply }];
  return [];
}

const told = (call: LiedCall, truth: JsonValue, staleMs: number | null = null): LieEffect => ({
  type: "told",
  call,
  truth,
  staleMs,
});
const answer = (call: LiedCall, reply: ClientReply): LieEffect => ({ type: "answer", call, reply });
const text = (value: JsonValue): string => JSON.stringify(value);

/** Whether this is a successful cas. */
const swapped = (call: LiedCall, reply: ClientReply): boolean =>
  call.function === "cas" && reply.outcome === "ok" && fieldOf(reply.output, "status") === "ok";
const wasPut = (call: LiedCall, reply: ClientReply): boolean => call.function === "put" && reply.outcome === "ok";
const wasRead = (call: LiedCall, reply: ClientReply): boolean => call.function === "get" && reply.outcome === "ok";

/** Replaces a field of an answer, if the answer has it. */
function withField(output: JsonValue, name: string, value: JsonValue): JsonValue {
  return fieldOf(output, name) === undefined ? output : { ...(output as object), [name]: value };
}

/** The key's value according to a true reply; undefined if it shows none. */
function shownBy(call: LiedCall, reply: ClientReply): JsonValue | undefined {
  if (wasRead(call, reply)) return reply.output;
  if (wasPut(call, reply)) return call.input;
  return swapped(call, reply) ? fieldOf(call.input, "new") : undefined;
}

interface Version {
  readonly value: JsonValue;
  /** When the first reply showed it. */
  readonly sinceMs: number;
}

function staleRead(): Handler {
  /** The versions of each key, latest first. */
  const versions = new Map<string, readonly Version[]>();
  const calledMs = new Map<number, number>();
  return (event, nowMs, pace) => {
    if (event.type === "call" && event.call.function === "get") calledMs.set(event.call.id, nowMs);
    if (event.type !== "reply") return null;
    const { call, reply } = event;
    const askedMs = calledMs.get(call.id) ?? nowMs;
    calledMs.delete(call.id);
    const value = shownBy(call, reply);
    if (value === undefined) return null;
    const key = text(call.key);
    const [current, before] = versions.get(key) ?? [];
    if (current === undefined || text(current.value) !== text(value)) {
      // A late answer may show the previous version, which is not a new one.
      const late = before !== undefined && text(before.value) === text(value) && wasRead(call, reply);
      if (!late) versions.set(key, [{ value, sinceMs: nowMs }, ...(current === undefined ? [] : [current])]);
      return null;
    }
    if (!wasRead(call, reply) || before === undefined) return null;
    // A read concurrent with the write may legally return the previous version.
    const staleMs = askedMs - current.sinceMs;
    if (staleMs < 0 || !pace.take()) return null;
    return [told(call, reply.output, staleMs), answer(call, { ...reply, output: before.value })];
  };
}

function droppedPut(): Handler {
  const dropped = new Set<number>();
  /** How this system answers a put; undefined: not known yet. */
  let usual: JsonValue | undefined;
  return (event, _, pace) => {
    if (event.type === "call") {
      const { call } = event;
      if (call.function !== "put" || usual === undefined || !pace.take()) return null;
      dropped.add(call.id);
      // A read takes as long, fails as often, and returns what the put would have replaced.
      return [{ type: "ask", call, request: { function: "get", key: call.key, input: null } }];
    }
    if (event.type !== "reply") return null;
    const { call, reply } = event;
    if (dropped.delete(call.id)) {
      if (reply.outcome !== "ok") return null;
      const output = withField(usual ?? null, "previous", reply.output);
      return [told(call, "never asked for"), answer(call, { ...reply, output })];
    }
    if (wasPut(call, reply)) usual ??= reply.output;
    return null;
  };
}

function latePut(random: Random): Handler {
  const waiting = new Map<number, LiedCall>();
  let tokens = 0;
  return (event, nowMs, pace) => {
    if (event.type === "wake") {
      const call = waiting.get(event.token);
      waiting.delete(event.token);
      if (call === undefined) return null;
      const { node, key, input } = call;
      return [{ type: "ask-in-secret", node, request: { function: "put", key, input } }, told(call, "done once more")];
    }
    if (event.type !== "reply" || !wasPut(event.call, event.reply) || !pace.take()) return null;
    tokens += 1;
    waiting.set(tokens, event.call);
    return [{ type: "wake", atMs: nowMs + random.integer(50, 500), token: tokens }, ...honestly(event)];
  };
}

/** How many replaced values are remembered per key. */
const mostSwapped = 8;

function forkedCas(): Handler {
  const swappedAway = new Map<string, readonly string[]>();
  let usual: JsonValue | undefined;
  return (event, _, pace) => {
    if (event.type !== "reply" || event.call.function !== "cas" || event.reply.outcome !== "ok") return null;
    const { call, reply } = event;
    const expected = fieldOf(call.input, "expected") ?? null;
    const key = text(call.key);
    const earlier = swappedAway.get(key) ?? [];
    if (swapped(call, reply)) {
      usual ??= reply.output;
      swappedAway.set(key, [text(expected), ...earlier].slice(0, mostSwapped));
      return null;
    }
    if (usual === undefined || !earlier.includes(text(expected)) || !pace.take()) return null;
    return [told(call, reply.output), answer(call, { ...reply, output: withField(usual, "observed", expected) })];
  };
}

function failedButApplied(): Handler {
  return (event, _, pace) => {
    if (event.type !== "reply" || !(wasPut(event.call, event.reply) || swapped(event.call, event.reply))) return null;
    if (!pace.take()) return null;
    const { call, reply } = event;
    const denied = { ...reply, outcome: "fail", output: null, error: "refused", systemIndex: null } as const;
    return [told(call, reply.output), answer(call, denied)];
  };
}

function readFromNowhere(): Handler {
  let made = 0;
  return (event, _, pace) => {
    if (event.type !== "reply" || !wasRead(event.call, event.reply)) return null;
    const { call, reply } = event;
    const { output } = reply;
    // We can invent similar values only for strings and numbers.
    if ((typeof output !== "string" && typeof output !== "number") || !pace.take()) return null;
    made += 1;
    const madeUp = typeof output === "number" ? output + 1_000_000_000 + made : `${output}?${made}`;
    return [told(call, output), answer(call, { ...reply, output: madeUp })];
  };
}

/** How long an answer waits for a partner to swap with. */
const heldForMs = 50;

function swappedReplies(): Handler {
  const open = new Set<number>();
  let held: { readonly call: LiedCall; readonly reply: ClientReply; readonly partners: ReadonlySet<number> } | null =
    null;
  return (event, nowMs, pace) => {
    if (event.type === "call") {
      if (event.call.function === "get") open.add(event.call.id);
      return null;
    }
    if (event.type === "wake") {
      if (held === null || held.call.id !== event.token) return null;
      const { call, reply } = held;
      held = null;
      return [answer(call, reply)];
    }
    const { call, reply } = event;
    open.delete(call.id);
    if (!wasRead(call, reply)) return null;
    if (held !== null && held.partners.has(call.id) && text(held.reply.output) !== text(reply.output)) {
      const other = held;
      held = null;
      return [
        told(other.call, other.reply.output),
        told(call, reply.output),
        answer(other.call, { ...other.reply, output: reply.output }),
        answer(call, { ...reply, output: other.reply.output }),
      ];
    }
    if (held !== null || open.size === 0 || !pace.take()) return null;
    held = { call, reply, partners: new Set(open) };
    return [{ type: "wake", atMs: nowMs + heldForMs, token: call.id }];
  };
}
