// Finds the idempotency key of a call. Each provider has its own name for it, and takes it as a header or as a field.
//
// A name is known here only if receivers really drop a repeat by it. `X-Request-Id` and the `Message-ID` of a mail also
// stay the same across tries, but most receivers only log them. Honouring them would hide real duplicates.
import { mailMethod, type ServiceRequest } from "./request.js";

/** Patterns for whole names, in which a hyphen stands for any separator or none. A setting such as `Idempotency-TTL` is no key. */
const usualNames = ["idempoten(?:cy|ce|t)-(?:key|token|id)", "dedup(?:e|lication)?-(?:key|id)"].map(
  (ending) => `\\w{0,40}${ending}`,
);
const usualFields = [...usualNames, "client-request-token"];
/** As a field, `webhook_id` usually names the subscription, and so is the same for all of its messages. */
const usualHeaders = [
  ...usualNames,
  "idempotency",
  "^(?:webhook|svix|ce|x-shopify-webhook|paypal-request|repeatability-request)-id",
  "^x-(?:github|gitea)-delivery",
];
/** Only AWS means a key by this name. Elsewhere it is a credential. */
const awsFields = [...usualFields, "client-token"];

const anyOf = (names: readonly string[]): string => `(?:${names.join("|").replaceAll("-", "[-_]?")})`;

/** The idempotency key of a call. */
export interface IdempotencyKey {
  readonly value: string;
  /** The values of the fields that make up the key, in their order. A batch may have one for each item. */
  readonly parts: readonly string[];
  /** Where it stands, as in "the header idempotency-key". */
  readonly source: string;
  /** Whether the user has named that header or field. Otherwise Minos only assumes that the provider honours it. */
  readonly isStated: boolean;
}

type FoundKey = Omit<IdempotencyKey, "isStated">;

function inHeaders({ headers }: ServiceRequest, names: readonly string[]): FoundKey {
  const pattern = new RegExp(`${anyOf(names)}$`, "i");
  const header = Object.keys(headers).find((name) => pattern.test(name));
  return { value: header === undefined ? "" : String(headers[header]), parts: [], source: `the header ${header}` };
}

/** Looks in a query, a form or JSON. The keys of a batch together are the key of its call. */
function inFields({ target, body }: ServiceRequest, names: readonly string[]): FoundKey {
  const pattern = new RegExp(`\\b(${anyOf(names)})(?:(?:\\]|%5D)?=([^&\\s]+)|"\\s*:\\s*(?:"([^"]+)"|(\\d+)))`, "gi");
  const matches = [...`${target} ${body ?? ""}`.replaceAll(/%5B/gi, "[").matchAll(pattern)];
  const parts = matches.map((match) => match.slice(2).join(""));
  return { value: parts.join(), parts, source: `the field ${matches[0]?.[1]}` };
}

/** Whether a call is signed as the libraries of AWS do it. */
export const isOfAws = ({ headers }: ServiceRequest): boolean => "x-amz-date" in headers || "x-amz-target" in headers;

/** The names that the user has stated come first. They consist of letters, digits, hyphens and underscores. */
export function idempotencyKeyOf(request: ServiceRequest, statedNames: readonly string[]): IdempotencyKey | undefined {
  const stated = statedNames.flatMap((name) => [inHeaders(request, [`^${name}`]), inFields(request, [name])]);
  const usual = [inHeaders(request, usualHeaders), inFields(request, isOfAws(request) ? awsFields : usualFields)];

  // A mail server delivers each copy, whatever its headers or the links in its text say.
  const keys = request.method === mailMethod ? stated : [...stated, ...usual];
  const key = keys.find(({ value }) => value !== "");
  return key && { ...key, isStated: stated.includes(key) };
}

/** The draft of the IETF for the header Idempotency-Key prescribes 409 for a repeat that comes while the first call is open. */
export const hasHeaderOfIetf = ({ headers, method }: ServiceRequest): boolean =>
  method !== mailMethod && "idempotency-key" in headers;
