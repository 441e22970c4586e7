// Decides what the outside service makes of each call. This file has no sockets and no clock.
//
// The application calls Minos in the format of its real provider, which Minos does not know. So the ledger looks for
// ids anywhere in the path, the query and the body. All of these calls name the id 1100000042:
//
//   POST /charges/1100000042        POST /v1/charges?order=pay_1100000042        {"metadata": {"id": 1100000042}}
import { effectIds, type ServiceCall } from "../../history/index.js";

/** A call as it has arrived. */
export interface ServiceRequest {
  readonly caller: string;
  readonly method: string;
  /** The path and the query below the service's address, as they were sent. */
  readonly target: string;
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  /** Null if the body is too large, or compressed in a way that the service cannot undo. */
  readonly body: string | null;
}

export interface ServiceAnswer {
  readonly status: number;
  readonly body: { readonly status: string; readonly id?: string };
}

/** A call as the history records it, with the answer that belongs to it. */
export interface Decision {
  readonly call: ServiceCall;
  readonly answer: ServiceAnswer;
}

/**
 * Ten digits that stand by themselves. Digits next to a letter may be a part of a hash, and digits after a decimal
 * point are a fraction, unless a name such as `k0` stands before the point. An escape, such as `%22` in a form or `\n` in
 * JSON, separates like the sign that it stands for.
 */
const tenDigits = /(?<![\dA-Za-z]|(?<![\dA-Za-z])\d{1,20}\.)\d{10}(?![\dA-Za-z])/g;
const escapes = /%[\dA-Fa-f]{2}|\\u[\dA-Fa-f]{4}|\\[nrt]/g;
/** The history keeps this many characters of a path and of a key. */
const maxRecordedLength = 200;

/** The ids that a text names, in their order, and each only once. */
export function idsIn(text: string): readonly number[] {
  const numbers = (text.replaceAll(escapes, " ").match(tenDigits) ?? []).map(Number);
  return [...new Set(numbers.filter((number) => number >= effectIds.min && number <= effectIds.max))];
}

/**
 * How the name of an idempotency key ends, as in `X-Idempotency-Key`, `idempotenceKey` or `idempotency_token`. A setting
 * such as `Idempotency-TTL` is the same in each call, and must not be taken for a key.
 */
const keyName = "idempoten(?:cy|ce|t)[-_]?(?:key|token|id)";
const keyHeader = new RegExp(`(?:${keyName}|idempotency)$`, "i");
/** A key in a query or a form, or as a field of JSON. */
const keyField = new RegExp(`${keyName}(?:=([^&\\s]+)|"\\s*:\\s*(?:"([^"]+)"|(\\d+)))`, "gi");

/** Most providers take the key in a header, and some as a field. The keys of a batch together are the key of its call. */
function idempotencyKeyOf({ headers, target, body }: ServiceRequest): string | undefined {
  const header = Object.keys(headers).find((name) => keyHeader.test(name));
  const fields = [...`${target} ${body ?? ""}`.matchAll(keyField)].map((match) => match.slice(1).join(""));
  const key = header === undefined ? fields.join() : String(headers[header]);
  return key === "" ? undefined : key;
}

function recordOf(request: ServiceRequest, result: ServiceCall["result"]): ServiceCall {
  const { caller, method, target, body } = request;
  const [path = ""] = target.split("?");
  const key = idempotencyKeyOf(request);
  return {
    caller,
    method,
    path: path.slice(0, maxRecordedLength),
    ids: idsIn(`${target} ${body ?? ""}`),
    ...(body === null && { unread_body: true }),
    ...(key !== undefined && { idempotency_key: key.slice(0, maxRecordedLength) }),
    result,
  };
}

/** Whether a call only asks, and so has no effect. */
export const isLookup = ({ method }: ServiceRequest): boolean => ["GET", "HEAD", "OPTIONS"].includes(method);

export class Ledger {
  /** Whether a call with a known idempotency key only gets the first call's answer. Otherwise it is carried out again. */
  honoursKeys = true;

  readonly #answersByKey = new Map<string, ServiceAnswer>();
  /** The answer of the first call that was carried out for each id. */
  readonly #answersById = new Map<number, ServiceAnswer>();
  #carriedOutCount = 0;

  /** Carries the call out, unless it is a lookup or repeats an earlier call. */
  accept(request: ServiceRequest): Decision {
    if (isLookup(request)) return this.#lookUp(recordOf(request, "lookup"));

    const key = this.honoursKeys ? idempotencyKeyOf(request) : undefined;
    const firstAnswer = key === undefined ? undefined : this.#answersByKey.get(key);
    if (firstAnswer !== undefined) return { call: recordOf(request, "repeat"), answer: firstAnswer };

    this.#carriedOutCount += 1;
    const call = recordOf(request, "carried-out");
    const answer = { status: 200, body: { status: "succeeded", id: `call_${this.#carriedOutCount}` } };
    if (key !== undefined) this.#answersByKey.set(key, answer);
    for (const id of call.ids) if (!this.#answersById.has(id)) this.#answersById.set(id, answer);
    return { call, answer };
  }

  /** Refuses the call. Its idempotency key stays unused, so the application can try again. */
  refuse(request: ServiceRequest): Decision {
    return { call: recordOf(request, "refused"), answer: { status: 503, body: { status: "unavailable" } } };
  }

  /** A lookup without an id, such as a health check, always succeeds. */
  #lookUp(call: ServiceCall): Decision {
    const [id] = call.ids;
    if (id === undefined) return { call, answer: { status: 200, body: { status: "ok" } } };
    return { call, answer: this.#answersById.get(id) ?? { status: 404, body: { status: "not-found" } } };
  }
}
