// The canaries. Each imitates one sort of bug by falsifying some answers of a correct system (see `canary.ts`).
//
// A canary sees every call of a run. An opportunity is a call whose answer it could falsify, such as a read of a key
// that has an earlier value. The seed picks about one in `oneIn` opportunities, so most answers stay true, as with a
// real bug. A canary gets its time and its randomness from a `CanaryContext`, and so works in real and simulated runs.
import { allowsStaleReads, arrayOrEmpty } from "../../checker/index.js";
import type { ClientReply, ClientRequest, Invocation } from "../../cluster/index.js";
import { unknownName, type Random } from "../../common/index.js";
import { effectIds, fieldOf, transactFunction, transactInputOf, type JsonValue } from "../../history/index.js";

interface CanaryKind {
  /** The bug that the canary imitates, in a few words. */
  readonly meaning: string;
  /** Functions that both the workload and the system must have. */
  readonly needs: readonly string[];
  /**
   * Whether the canary also works on logs such as Kafka's, with `send` or `transact` in place of `put`, and `poll`
   * in place of `get`.
   */
  readonly fitsLogs?: true;
  /** Whether the canary also works on an application's effects, with `submit` in place of `put`. */
  readonly fitsEffects?: true;
  /** The mean number of opportunities per falsified answer. */
  readonly oneIn: number;
  /** Creates the falsifier for one run. */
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
    fitsEffects: true,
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
    fitsEffects: true,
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
  "lingering-leader": {
    meaning: "a candidate that has lost the lead still answers with its tenure",
    needs: ["leads"],
    oneIn: 1,
    begin: lingeringLeader,
  },
} satisfies Readonly<Record<string, CanaryKind>>;
export type CanaryName = keyof typeof kinds;
export const canaryKinds: Readonly<Record<CanaryName, CanaryKind>> = kinds;
export const canaryNames = Object.keys(kinds) as readonly CanaryName[];

/** Throws UsageError if no canary has this name. */
export function canaryNamed(name: string): CanaryName {
  const canary = canaryNames.find((candidate) => candidate === name);
  if (canary === undefined) throw unknownName("canary", name, canaryNames);
  return canary;
}

/** Why these functions or this consistency model do not allow the canary; null if they do. */
export function whyNotApplicable(canary: CanaryName, functions: readonly string[], model?: string): string | null {
  if ((canary === "dropped-put" || canary === "late-put") && allowsStaleReads(model)) return `${model} may allow this`;
  const hasLogs = functions.includes("poll") && (functions.includes("send") || functions.includes(transactFunction));
  if (canaryKinds[canary].fitsLogs === true && hasLogs) return null;
  if (canaryKinds[canary].fitsEffects === true && functions.includes("submit")) return null;
  const missing = canaryKinds[canary].needs.filter((name) => !functions.includes(name));
  return missing.length === 0
    ? null
    : `the workload has no function ${missing.map((name) => `"${name}"`).join(" and no ")}`;
}

/** An operation on its way from the run to its client. */
export interface Call extends Invocation {
  /** Sends the run's request to the system, or another one in its place. */
  ask(onReply: (reply: ClientReply) => void, request?: ClientRequest): void;
  /** Gives the run its answer, which the history records. */
  answer(reply: ClientReply): void;
  /**
   * Notes that the answer is falsified. `truth` is the true output, or says what really happened. For a stale read,
   * `staleMs` says how long before the read its value was replaced.
   */
  noteFalsified(truth: JsonValue, staleMs?: number | null): void;
}

/** What a canary may use. */
export interface CanaryContext {
  readonly random: Random;
  nowMs(): number;
  /** Calls back after this time, on the run's clock. */
  after(ms: number, callback: () => void): void;
  /** Counts an opportunity, and returns whether to falsify an answer now. */
  isDue(): boolean;
  /** Sends the call's request again, without recording it. Returns false, and sends nothing, if the load is over. */
  askUnrecorded(call: Call): boolean;
}

/** Handles each call of a run. A falsifier must call the call's `ask` once and its `answer` once. */
type Falsifier = (call: Call) => void;

/** Makes a falsifier that sends each request as it is, and may change its reply. `change` returns null to keep it. */
const changingReplies =
  (change: (call: Call, reply: ClientReply) => ClientReply | null): Falsifier =>
  (call) =>
    call.ask((reply) => {
      const changed = change(call, reply);
      if (changed !== null) call.noteFalsified(reply.output);
      call.answer(changed ?? reply);
    });

const jsonOf = (value: JsonValue): string => JSON.stringify(value);

/** Whether this is a cas that found the expected value and wrote. A cas that found another value is `ok` too. */
const wasSwapped = (call: Call, reply: ClientReply): boolean =>
  call.function === "cas" && reply.outcome === "ok" && fieldOf(reply.output, "status") === "ok";
/** Whether the call is a plain write: a put, a submit, a send to a log, or a transaction on logs that is to commit. */
const isPut = (call: Call): boolean =>
  ["put", "submit", "send"].includes(call.function) || transactInputOf(call)?.end === "commit";
const wasPut = (call: Call, reply: ClientReply): boolean => isPut(call) && reply.outcome === "ok";
const wasRead = (call: Call, reply: ClientReply): boolean => call.function === "get" && reply.outcome === "ok";

/** Replaces a field of an answer, if the answer has it. */
function withField(output: JsonValue, name: string, value: JsonValue): JsonValue {
  return fieldOf(output, name) === undefined ? output : { ...(output as object), [name]: value };
}

/** The key's value according to a true reply, or undefined if the reply does not show it. */
function valueShownBy(call: Call, reply: ClientReply): JsonValue | undefined {
  if (wasRead(call, reply)) return reply.output;
  if (wasPut(call, reply)) return call.input;
  return wasSwapped(call, reply) ? fieldOf(call.input, "new") : undefined;
}

interface Version {
  readonly value: JsonValue;
  /** When a reply first showed this value. */
  readonly sinceMs: number;
}

/** Answers a read with the previous version of its key. The canary learns the versions from the true replies. */
function staleRead({ nowMs, isDue }: CanaryContext): Falsifier {
  /** The latest two versions of each key, latest first. */
  const versions = new Map<string, readonly Version[]>();
  /**
   * The first value that each key was seen with. If the final reads are falsified too, they return this value. For
   * every second key, only the final reads at `node` return it, as if that replica had never caught up. For the
   * remaining keys `node` is null, and the final reads at all nodes return it.
   */
  const firstValues = new Map<string, { readonly output: JsonValue; readonly node: string | null }>();

  const falsifiedReply = (call: Call, reply: ClientReply, askedMs: number): ClientReply => {
    const value = valueShownBy(call, reply);
    if (value === undefined) return reply;

    const key = jsonOf(call.key);
    const first = firstValues.getOrInsertComputed(key, () => ({
      output: value,
      node: firstValues.size % 2 === 0 ? call.node : null,
    }));
    if (call.phase === "final-read") {
      if ((first.node ?? call.node) !== call.node || first.output === value) return reply;
      call.noteFalsified(value);
      return { ...reply, output: first.output };
    }

    const [current, previous] = versions.get(key) ?? [];
    if (current === undefined || jsonOf(current.value) !== jsonOf(value)) {
      // The reply shows another value than the current one, which normally is a new version. But a slow read may still
      // show the previous version, and must not make that the current one again.
      const isLateRead = previous !== undefined && jsonOf(previous.value) === jsonOf(value) && wasRead(call, reply);
      if (!isLateRead) versions.set(key, [{ value, sinceMs: nowMs() }, ...(current === undefined ? [] : [current])]);
      return reply;
    }

    // `staleMs` is negative if the read began before the current version was seen. The previous version may then be
    // a legal answer, so the read is no opportunity.
    const staleMs = askedMs - current.sinceMs;
    if (!wasRead(call, reply) || previous === undefined || staleMs < 0 || !isDue()) return reply;
    call.noteFalsified(reply.output, staleMs);
    return { ...reply, output: previous.value };
  };

  return (call) => {
    const askedMs = nowMs();
    call.ask((reply) => call.answer(falsifiedReply(call, reply, askedMs)));
  };
}

/** Acknowledges a put without sending it. A transaction on logs is aborted in place of its commit. */
function droppedPut({ isDue }: CanaryContext): Falsifier {
  /** The output of a real put, which the invented outputs copy. Undefined until the first put has succeeded. */
  let trueOutput: JsonValue | undefined;
  const answerHonestly = changingReplies((call, reply) => {
    if (wasPut(call, reply)) trueOutput ??= reply.output;
    return null;
  });

  return (call) => {
    if (!isPut(call) || trueOutput === undefined || !isDue()) return answerHonestly(call);

    const transaction = transactInputOf(call);
    if (transaction !== null) {
      const answerAsCommit = (reply: ClientReply): void => {
        if (reply.outcome === "ok") call.noteFalsified("aborted");
        call.answer(reply);
      };
      const abort = { function: call.function, key: call.key, input: { ...transaction, end: "abort" } };
      return call.ask(answerAsCommit, abort);
    }

    const answerAsPut = (reply: ClientReply): void => {
      if (reply.outcome !== "ok") return call.answer(reply);
      call.noteFalsified("never asked for");
      call.answer({ ...reply, output: withField(trueOutput ?? null, "previous", reply.output) });
    };
    // A client that submits may have no read, so the application gets an id that no run uses.
    if (call.function === "submit")
      return call.ask(answerAsPut, { function: "submit", key: call.key, input: Number(call.input) - effectIds.min });

    // Send a read in place of the put. A read takes about as long and fails about as often, so the history looks
    // natural. It also returns the value that the put would have reported as `previous`.
    const read = call.function === "send" ? { function: "poll", input: 0 } : { function: "get", input: null };
    call.ask(answerAsPut, { key: call.key, ...read });
  };
}

/** Answers a put truthfully, and secretly sends it again later, when it may overwrite a newer value. */
function latePut({ random, after, isDue, askUnrecorded }: CanaryContext): Falsifier {
  return changingReplies((call, reply) => {
    if (wasPut(call, reply) && isDue()) {
      after(random.integer(50, 500), () => {
        if (askUnrecorded(call)) call.noteFalsified("done once more");
      });
    }
    return null;
  });
}

/** How many replaced values are remembered per key. */
const maxSwapped = 8;

/**
 * Reports success for a refused cas whose expected value another cas has already replaced. So both seem to have won.
 */
function forkedCas({ isDue }: CanaryContext): Falsifier {
  /** For each key, the latest values that a successful cas has replaced, as JSON. */
  const swappedAway = new Map<string, readonly string[]>();
  /** The output of a real successful cas, which the invented outputs copy. */
  let trueOutput: JsonValue | undefined;
  return changingReplies((call, reply) => {
    if (call.function !== "cas" || reply.outcome !== "ok") return null;

    const expected = fieldOf(call.input, "expected") ?? null;
    const key = jsonOf(call.key);
    const earlier = swappedAway.get(key) ?? [];
    if (wasSwapped(call, reply)) {
      trueOutput ??= reply.output;
      swappedAway.set(key, [jsonOf(expected), ...earlier].slice(0, maxSwapped));
      return null;
    }

    if (trueOutput === undefined || !earlier.includes(jsonOf(expected)) || !isDue()) return null;
    return { ...reply, output: withField(trueOutput, "observed", expected) };
  });
}

/** Reports a successful write as refused. */
function failedButApplied({ isDue }: CanaryContext): Falsifier {
  return changingReplies((call, reply) => {
    if (!(wasPut(call, reply) || wasSwapped(call, reply)) || !isDue()) return null;
    return { ...reply, outcome: "fail", output: null, error: "refused", systemIndex: null };
  });
}

/** Replaces the value of a read by one that no client writes. */
function readFromNowhere({ isDue }: CanaryContext): Falsifier {
  let inventedCount = 0;
  return changingReplies((call, reply) => {
    const { output } = reply;
    // A poll answers with a list of [offset, message]. Its first message is replaced.
    const [first, ...rest] = call.function === "poll" ? arrayOrEmpty(output) : [];
    if (first !== undefined && isDue()) {
      inventedCount += 1;
      const offset = arrayOrEmpty(first)[0] ?? null;
      return { ...reply, output: [[offset, `?${inventedCount}`], ...rest] };
    }

    // A falsified value should have the type of the true one. That is easy only for strings and numbers.
    if (!wasRead(call, reply) || (typeof output !== "string" && typeof output !== "number") || !isDue()) return null;
    inventedCount += 1;
    return {
      ...reply,
      output: typeof output === "number" ? output + 1_000_000_000 + inventedCount : `${output}?${inventedCount}`,
    };
  });
}

/** How long an answer waits for a partner to swap with. */
const heldForMs = 50;

/** Holds back the answer of a read until a concurrent read returns another value, and then swaps the two values. */
function swappedReplies({ after, isDue }: CanaryContext): Falsifier {
  /** The reads that are under way. */
  const open = new Set<Call>();
  /** A read whose answer is held back, and the reads that were under way then, with which it may swap. */
  let held: { readonly call: Call; readonly reply: ClientReply; readonly partners: ReadonlySet<Call> } | null = null;

  const onReply = (call: Call, reply: ClientReply): void => {
    open.delete(call);
    if (!wasRead(call, reply)) return call.answer(reply);

    if (held?.partners.has(call) === true && jsonOf(held.reply.output) !== jsonOf(reply.output)) {
      const partner = held;
      held = null;
      partner.call.noteFalsified(partner.reply.output);
      call.noteFalsified(reply.output);
      partner.call.answer({ ...partner.reply, output: reply.output });
      return call.answer({ ...reply, output: partner.reply.output });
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

/** A lingering leader goes on for this many leases. A pause just before excuses only two of them. */
const lingeringLeases = 3;

/** Lets a candidate that has stepped down go on answering with the number of its last tenure. */
function lingeringLeader({ nowMs, isDue }: CanaryContext): Falsifier {
  /** For each candidate and key, the last tenure. Once that has ended, `untilMs` says how long it lingers. */
  const tenures = new Map<string, { readonly number: JsonValue; untilMs?: number }>();

  return changingReplies((call, reply) => {
    const candidate = jsonOf([call.thread, call.key]);
    if (reply.outcome !== "ok") tenures.delete(candidate);
    else if (reply.output !== null) tenures.set(candidate, { number: reply.output });

    const tenure = tenures.get(candidate);
    if (tenure === undefined || reply.output !== null) return null;

    tenure.untilMs ??= isDue() ? nowMs() + lingeringLeases * Number(fieldOf(call.input, "lease_ms")) : 0;
    return nowMs() < tenure.untilMs ? { ...reply, output: tenure.number } : null;
  });
}
