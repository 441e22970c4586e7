// The seven canaries. Each wraps the calls of a run, and has no clock or socket of its own.
// The seed decides when it falsifies an answer: about once in `oneIn` opportunities. So most answers are true.
import { allowsStaleReads, getOrCreate, listOf } from "../../checker/index.js";
import type { ClientReply, ClientRequest, Invocation } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
import { fieldOf, type JsonValue } from "../../history/index.js";

interface CanaryKind {
  readonly meaning: string;
  /** Functions that both the workload and the system must have. */
  readonly needs: readonly string[];
  /** It also works with the `send` and `poll` of logs. */
  readonly fitsLogs?: true;
  readonly oneIn: number;
  /** Creates a wrapper with fresh state. */
  readonly begin: (context: CanaryContext) => Falsifier;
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
    fitsLogs: true,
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
    fitsLogs: true,
    oneIn: 20,
    begin: failedButApplied,
  },
  "read-from-nowhere": {
    meaning: "a read answers a value that no client ever wrote",
    needs: ["get"],
    fitsLogs: true,
    oneIn: 20,
    begin: readFromNowhere,
  },
  "swapped-replies": {
    meaning: "two reads under way at once get each other's answers",
    needs: ["get"],
    oneIn: 20,
    begin: swappedReplies,
  },
} satisfies Readonly<Record<string, CanaryKind>>;
export type CanaryName = keyof typeof kinds;
export const canaryKinds: Readonly<Record<CanaryName, CanaryKind>> = kinds;
export const canaryNames = Object.keys(kinds) as readonly CanaryName[];

/** Why these functions or this consistency model do not allow the canary; null if they do. */
export function whyNotApplicable(canary: CanaryName, functions: readonly string[], model?: string): string | null {
  if ((canary === "dropped-put" || canary === "late-put") && allowsStaleReads(model)) return `${model} may allow this`;
  if (canaryKinds[canary].fitsLogs === true && functions.includes("send") && functions.includes("poll")) return null;
  const lacking = canaryKinds[canary].needs.filter((name) => !functions.includes(name));
  return lacking.length === 0 ? null : `there is no ${lacking.join(" and no ")}`;
}

/** An operation between its caller and its client. */
export interface Call extends Invocation {
  /** Sends the caller's request, or another one in its place. */
  ask(onReply: (reply: ClientReply) => void, request?: ClientRequest): void;
  answer(reply: ClientReply): void;
  /** Notes that the answer is falsified. */
  noteFalsified(truth: JsonValue, staleMs?: number | null): void;
}

/** What a canary may use. */
export interface CanaryContext {
  readonly random: Random;
  nowMs(): number;
  after(ms: number, callback: () => void): void;
  /** Counts an opportunity, and returns whether to falsify an answer now. */
  isDue(): boolean;
  /** Sends the call's request again through a client that is not recorded. False: the load is over. */
  askInSecret(call: Call): boolean;
}

/** Must ask once for each call, and answer it once. */
type Falsifier = (call: Call) => void;

/** A canary that only changes replies. `change` returns null to keep the true reply. */
const changing =
  (change: (call: Call, reply: ClientReply) => ClientReply | null): Falsifier =>
  (call) =>
    call.ask((reply) => {
      const changed = change(call, reply);
      if (changed !== null) call.noteFalsified(reply.output);
      call.answer(changed ?? reply);
    });

const text = (value: JsonValue): string => JSON.stringify(value);

/** Whether this is a successful cas. */
const swapped = (call: Call, reply: ClientReply): boolean =>
  call.function === "cas" && reply.outcome === "ok" && fieldOf(reply.output, "status") === "ok";
const isPut = (call: Call): boolean => call.function === "put" || call.function === "send";
const wasPut = (call: Call, reply: ClientReply): boolean => isPut(call) && reply.outcome === "ok";
const wasRead = (call: Call, reply: ClientReply): boolean => call.function === "get" && reply.outcome === "ok";

/** Replaces a field of an answer, if the answer has it. */
function withField(output: JsonValue, name: string, value: JsonValue): JsonValue {
  return fieldOf(output, name) === undefined ? output : { ...(output as object), [name]: value };
}

/** The key's value according to a true reply; undefined if it shows none. */
function shownBy(call: Call, reply: ClientReply): JsonValue | undefined {
  if (wasRead(call, reply)) return reply.output;
  if (wasPut(call, reply)) return call.input;
  return swapped(call, reply) ? fieldOf(call.input, "new") : undefined;
}

interface Version {
  readonly value: JsonValue;
  /** When the first reply showed it. */
  readonly sinceMs: number;
}

function staleRead({ nowMs, isDue }: CanaryContext): Falsifier {
  /** The versions of each key, latest first. */
  const versions = new Map<string, readonly Version[]>();
  /** The first value of each key. Its final reads return it: through all nodes, or for every second key through one. */
  const firsts = new Map<string, { readonly output: JsonValue; readonly node: string | null }>();
  const staleOf = (call: Call, reply: ClientReply, askedMs: number): ClientReply => {
    const value = shownBy(call, reply);
    if (value === undefined) return reply;
    const key = text(call.key);
    const first = getOrCreate(firsts, key, () => ({ output: value, node: firsts.size % 2 === 0 ? call.node : null }));
    if (call.phase === "final-read") {
      if ((first.node ?? call.node) !== call.node || first.output === value) return reply;
      call.noteFalsified(value);
      return { ...reply, output: first.output };
    }
    const [current, before] = versions.get(key) ?? [];
    if (current === undefined || text(current.value) !== text(value)) {
      // A late answer may show the previous version, which is not a new one.
      const late = before !== undefined && text(before.value) === text(value) && wasRead(call, reply);
      if (!late) versions.set(key, [{ value, sinceMs: nowMs() }, ...(current === undefined ? [] : [current])]);
      return reply;
    }
    // A read concurrent with the write may legally return the previous version.
    const staleMs = askedMs - current.sinceMs;
    if (!wasRead(call, reply) || before === undefined || staleMs < 0 || !isDue()) return reply;
    call.noteFalsified(reply.output, staleMs);
    return { ...reply, output: before.value };
  };
  return (call) => {
    const askedMs = nowMs();
    call.ask((reply) => call.answer(staleOf(call, reply, askedMs)));
  };
}

function droppedPut({ isDue }: CanaryContext): Falsifier {
  /** How this system answers a put; undefined: not known yet. */
  let template: JsonValue | undefined;
  const honestly = changing((call, reply) => {
    if (wasPut(call, reply)) template ??= reply.output;
    return null;
  });
  return (call) => {
    if (!isPut(call) || template === undefined || !isDue()) return honestly(call);
    const asPut = (reply: ClientReply): void => {
      if (reply.outcome !== "ok") return call.answer(reply);
      call.noteFalsified("never asked for");
      call.answer({ ...reply, output: withField(template ?? null, "previous", reply.output) });
    };
    // A read takes as long, fails as often, and returns what the put would have replaced.
    call.ask(asPut, {
      key: call.key,
      ...(call.function === "send" ? { function: "poll", input: 0 } : { function: "get", input: null }),
    });
  };
}

function latePut({ random, after, isDue, askInSecret }: CanaryContext): Falsifier {
  return changing((call, reply) => {
    if (wasPut(call, reply) && isDue())
      after(random.integer(50, 500), () => askInSecret(call) && call.noteFalsified("done once more"));
    return null;
  });
}

/** How many replaced values are remembered per key. */
const maxSwapped = 8;

function forkedCas({ isDue }: CanaryContext): Falsifier {
  const swappedAway = new Map<string, readonly string[]>();
  let template: JsonValue | undefined;
  return changing((call, reply) => {
    if (call.function !== "cas" || reply.outcome !== "ok") return null;
    const expected = fieldOf(call.input, "expected") ?? null;
    const key = text(call.key);
    const earlier = swappedAway.get(key) ?? [];
    if (swapped(call, reply)) {
      template ??= reply.output;
      swappedAway.set(key, [text(expected), ...earlier].slice(0, maxSwapped));
      return null;
    }
    if (template === undefined || !earlier.includes(text(expected)) || !isDue()) return null;
    return { ...reply, output: withField(template, "observed", expected) };
  });
}

function failedButApplied({ isDue }: CanaryContext): Falsifier {
  return changing((call, reply) => {
    if (!(wasPut(call, reply) || swapped(call, reply)) || !isDue()) return null;
    return { ...reply, outcome: "fail", output: null, error: "refused", systemIndex: null };
  });
}

function readFromNowhere({ isDue }: CanaryContext): Falsifier {
  let made = 0;
  return changing((call, reply) => {
    const { output } = reply;
    const [first, ...rest] = call.function === "poll" ? listOf(output) : [];
    if (first !== undefined && isDue())
      return { ...reply, output: [[listOf(first)[0] ?? null, `?${(made += 1)}`], ...rest] };
    // We can invent similar values only for strings and numbers.
    if (!wasRead(call, reply) || (typeof output !== "string" && typeof output !== "number") || !isDue()) return null;
    made += 1;
    return { ...reply, output: typeof output === "number" ? output + 1_000_000_000 + made : `${output}?${made}` };
  });
}

/** How long an answer waits for a partner to swap with. */
const heldForMs = 50;

function swappedReplies({ after, isDue }: CanaryContext): Falsifier {
  const open = new Set<Call>();
  let held: { readonly call: Call; readonly reply: ClientReply; readonly partners: ReadonlySet<Call> } | null = null;
  const onReply = (call: Call, reply: ClientReply): void => {
    open.delete(call);
    if (!wasRead(call, reply)) return call.answer(reply);
    if (held?.partners.has(call) === true && text(held.reply.output) !== text(reply.output)) {
      const other = held;
      held = null;
      other.call.noteFalsified(other.reply.output);
      call.noteFalsified(reply.output);
      other.call.answer({ ...other.reply, output: reply.output });
      return call.answer({ ...reply, output: other.reply.output });
    }
    if (held !== null || open.size === 0 || !isDue()) return call.answer(reply);
    held = { call, reply, partners: new Set(open) };
    after(heldForMs, () => {
      if (held?.call !== call) return;
      held = null;
      call.answer(reply);
    });
  };
  return (call) => {
    if (call.function === "get") open.add(call);
    call.ask((reply) => onReply(call, reply));
  };
}
