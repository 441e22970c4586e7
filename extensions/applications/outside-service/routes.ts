// Sorts the calls to the outside service into routes. An authorisation and a charge of one id are two different effects,
// so only two calls on the same route can be duplicates.
//
// A route is the method and the path, without the parts that change from call to call. Many providers have only one
// path, and name the operation in a header or a field, which then belongs to the route too:
//
//   POST /v1/payment_intents/pi_3Mt9/capture                       POST /v1/payment_intents/*/capture
//   POST /   with   Action=Publish&TopicArn=arn:aws:sns:…:orders   POST / Publish orders
//   a mail to buyer-1100000042@example.com                         MAIL *@example.com
import * as v from "valibot";
import { isOfAws } from "./idempotency-keys.js";
import { idsOf, type Field, type ServiceRequest } from "./request.js";
import type { ShortNumbers } from "./short-numbers.js";
import { deliveries, isIdempotentMethod } from "../effects/events.js";

const headerName = v.pipe(v.string(), v.regex(/^[\w-]+$/, "expected the name of a header"));
const headerValue = v.pipe(v.string(), v.regex(/^[ -~]*$/, "expected one line of ASCII"));
const ruleFields = {
  answer: v.optional(v.unknown()),
  status: v.optional(v.pipe(v.number(), v.integer(), v.minValue(200), v.maxValue(599))),
  headers: v.optional(v.record(headerName, headerValue)),
  effect: v.optional(v.boolean()),
  promise: v.optional(v.picklist(deliveries, `expected one of ${deliveries.join(", ")}`)),
  webhook: v.optional(v.boolean()),
  same_body: v.optional(v.boolean()),
  idempotent: v.optional(v.boolean()),
  stores_errors: v.optional(v.boolean()),
  conflicts: v.optional(v.boolean()),
  ignore_ids_in: v.optional(v.array(v.string(), "expected a list of fields")),
};
const ruleSchema = v.pipe(
  v.strictObject(ruleFields, `expected only the fields ${Object.keys(ruleFields).join(", ")}`),
  v.check(
    ({ effect, promise, webhook }) => effect !== false || (promise === undefined && webhook !== true),
    "a route without effects can have neither a promise nor a webhook",
  ),
);
const patternSchema = v.pipe(
  v.string(),
  v.regex(/^(?:\*|[A-Z]+)(?: \S+)*$/, 'expected a route, such as "POST /charges"'),
);
const rulesSchema = v.record(patternSchema, ruleSchema, "expected an object with one entry for each route");

/** What the user has stated about a route. docs/applications.md#the-outside-service explains the fields. */
export type RouteRule = v.InferOutput<typeof ruleSchema>;
/** The rules by their patterns. A pattern is a method, a path, and words that the call must contain. */
export type RouteRules = Readonly<Record<string, RouteRule>>;

/** Says what is wrong with the option `routes`, or returns null. */
export function problemOfRoutes(value: unknown): string | null {
  const issue = v.safeParse(rulesSchema, value).issues?.[0];
  if (issue === undefined) return null;

  const place = v.getDotPath(issue);
  return `is wrong${place === null ? "" : ` at ${place}`}: ${issue.message} (docs/applications.md#the-outside-service)`;
}

/** The routes that have a promise of their own. */
export const promisesOfRoutes = (rules: RouteRules) =>
  Object.entries(rules).flatMap(([route, { promise }]) => (promise === undefined ? [] : { route, delivery: promise }));

export interface Route {
  readonly name: string;
  /** Whether its calls count as effects. The others only ask, or do not matter to the promise. */
  readonly hasEffects: boolean;
  /** Whether the same call has only one effect, however often it comes, even without an idempotency key. */
  readonly isIdempotent: boolean;
  readonly rule: RouteRule;
}

/** Whether a word is an id or a token. A short number, as in `v2` or `/hooks/1`, may be a part of a fixed name (short-numbers.ts). */
export function isVariable(word: string): boolean {
  const digitCount = word.replaceAll(/\D/g, "").length;
  const capitalCount = word.replaceAll(/[^A-Z]/g, "").length;
  const looksRandom = word.length >= 16 && capitalCount >= word.length / 4 && /[a-z]/.test(word);
  return digitCount >= 3 || (digitCount > 0 && word.length >= 8) || /_\d/.test(word) || looksRandom;
}

/** Matches a word that has a key of the workload, such as `k0` or `account-k0`. */
const keyOfWorkload = /(?:^|[_-])k\d+(?:$|[_-])/;

const withoutVariables = (text: string): string =>
  text.replaceAll(/[\w-]+/g, (word) => (isVariable(word) || keyOfWorkload.test(word) ? "*" : word));

const operationHeader = /^(?:x-amz-target|soapaction|ce-type|x-(?:\w+-)?(?:event|event-type|topic))$/;
/** Matches the names of the top-level fields that say what a call does or where it goes. */
const operationField =
  /^(?:action|operation_?name|method|type|event|event_?type|topic(?:arn)?|queueurl|tablename|channel)$/i;
const readingAction = /^(?:Batch)?(?:Get|List|Describe|Query|Scan|Receive)/;

/** Of a name such as `DynamoDB_20120810.PutItem`, an ARN or a URL, only the last part is kept. */
function operationsOf({ headers }: ServiceRequest, fields: readonly Field[]): readonly string[] {
  const inHeaders = Object.keys(headers).filter((name) => operationHeader.test(name));
  const inFields = fields.filter(({ name }) => operationField.test(name));
  const values = [
    ...inHeaders.toSorted().map((name) => String(headers[name]).replace(name === "x-amz-target" ? /^.*\./ : /"/g, "")),
    ...inFields.toSorted((one, other) => one.name.localeCompare(other.name)).map(({ value }) => value),
  ];
  return values.map((value) => value.replace(/^(?:arn|https?):.*[:/]/, "")).filter((value) => /^\S{1,60}$/.test(value));
}

function isLookup(request: ServiceRequest, fields: readonly Field[], [operation = ""]: readonly string[]): boolean {
  const isGraphqlQuery = fields.some(({ name, value }) => name === "query" && /^\s*(?:query\b|\{)/.test(value));
  if (isGraphqlQuery || (isOfAws(request) && readingAction.test(operation))) return true;
  return ["GET", "HEAD", "OPTIONS"].includes(request.method);
}

const sourceOfGlob = (glob: string): string => glob.split("*").map(RegExp.escape).join(".*");

export const pathOf = ({ target }: ServiceRequest): string => target.replace(/\?.*/, "");

/** The path without its ids and tokens. It ends with a slash, so that it can be compared with the paths below it. */
export const resourceOf = (request: ServiceRequest): string => withoutVariables(pathOf(request)).replace(/\/?$/, "/");

/** `ownName` is the name that Minos would give to the route, so that a user can copy a pattern from a message. */
function matches(pattern: string, request: ServiceRequest, fields: readonly Field[], ownName: string): boolean {
  const [method = "*", path = "*", ...words] = pattern.split(" ");
  const requestLine = `${request.method} ${pathOf(request) || "/"}`;
  if (!new RegExp(`^${sourceOfGlob(`${method} ${path}`)}$`).test(requestLine)) return false;

  const content = [ownName, ...Object.values(request.headers), ...fields.map(({ value }) => value)].join("\n");
  return words.every((word) => new RegExp(`(?<!\\w)${sourceOfGlob(word)}(?!\\w)`).test(content));
}

/** If several rules match a call, the first one that has a field decides about it. */
export function routeOf(
  request: ServiceRequest,
  fields: readonly Field[],
  rules: RouteRules,
  numbers: ShortNumbers,
): Route {
  const operations = operationsOf(request, fields);
  const template = withoutVariables([request.method, pathOf(request) || "/", ...operations].join(" "));
  const atService = request.service === undefined ? "" : ` at ${request.service}`;
  const ownName = `${numbers.withoutKeys(template, atService, idsOf(request, fields))}${atService}`;

  const matching = Object.entries(rules).filter(([pattern]) => matches(pattern, request, fields, ownName));
  const rule: RouteRule = Object.fromEntries(matching.toReversed().flatMap(([, stated]) => Object.entries(stated)));
  const [name = ownName] = matching.find(([, { effect, promise }]) => effect === true || promise !== undefined) ?? [];
  const hasEffects = rule.effect ?? (rule.promise !== undefined || !isLookup(request, fields, operations));
  return { name, rule, hasEffects, isIdempotent: rule.idempotent ?? isIdempotentMethod(request.method) };
}
