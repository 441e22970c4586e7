// The answers that Minos gives itself: those that the user has stated, and the errors of its faults.
//
// A provider's library decides from the body of an error which exception it raises, and whether it tries again. An error
// that it cannot parse would test a path that the real provider never takes. So each has the form that its caller expects.
import { isOfAws } from "./idempotency-keys.js";
import { asksForToken, fieldsOf, mailMethod, type ServiceAnswer, type ServiceRequest } from "./request.js";
import type { RouteRule } from "./routes.js";

export function jsonAnswer(status: number, body: unknown): ServiceAnswer {
  return { status, headers: { "content-type": "application/json" }, body: JSON.stringify(body) };
}

export const statesAnswer = ({ answer, status, headers }: RouteRule): boolean =>
  answer !== undefined || status !== undefined || headers !== undefined;

/** What `{{id}}` and `{{call}}` stand for in a stated answer. */
interface Placeholders {
  readonly id: number | undefined;
  readonly call: number;
}

/** The least that libraries take for a success. Most only parse the answer, and some look for `ok` or for a token. */
function usualAnswer(request: ServiceRequest): object | string {
  const fields = fieldsOf(request);
  if (asksForToken(fields)) return { access_token: "token_{{call}}", token_type: "Bearer", expires_in: 86_400 };

  // The older services of AWS, such as SES and SNS, name their operation in a form, and answer in XML.
  const action = isOfAws(request) ? fields.find(({ name }) => name === "Action")?.value : undefined;
  if (action === undefined || !/^\w+$/.test(action)) return { ok: true, status: "succeeded", id: "call_{{call}}" };
  return `<${action}Response><${action}Result><MessageId>call_{{call}}</MessageId></${action}Result></${action}Response>`;
}

/** The answer to a call that no mock gets. */
export function ownAnswer(request: ServiceRequest, rule: RouteRule, { id, call }: Placeholders): ServiceAnswer {
  if (request.method === mailMethod) return { status: 250, body: `queued as call_${call}` };

  const { status = 200, answer = usualAnswer(request) } = rule;
  const filled = (text: string): string => text.replaceAll("{{id}}", `${id ?? ""}`).replaceAll("{{call}}", `${call}`);
  const text = typeof answer === "string" ? answer : JSON.stringify(answer);
  const typeOfText = text.startsWith("<") ? "text/xml" : "text/plain";

  const headers: Record<string, string> = { "content-type": text === answer ? typeOfText : "application/json" };
  for (const [name, value] of Object.entries(rule.headers ?? {})) headers[name.toLowerCase()] = filled(value);
  return { status, headers, body: filled(text) };
}

const errors = {
  refuse: { status: 503, message: "Service Unavailable", type: "api_error", awsCode: "ServiceUnavailable" },
  throttle: { status: 429, message: "Too Many Requests", type: "rate_limit_error", awsCode: "ThrottlingException" },
  "fail-after": { status: 500, message: "Internal Server Error", type: "api_error", awsCode: "InternalFailure" },
  invalid: {
    status: 422,
    message: "This request can never succeed",
    type: "invalid_request_error",
    awsCode: "ValidationException",
  },
  conflict: { status: 409, message: "This key is in use", type: "idempotency_error", awsCode: "ConflictException" },
} as const;
const retryAfterS = 1;

export function errorAnswer(request: ServiceRequest, trouble: keyof typeof errors): ServiceAnswer {
  const { status, message, type, awsCode } = errors[trouble];
  const isThrottled = trouble === "throttle";
  if (request.method === mailMethod && trouble === "invalid") return { status: 550, body: message };
  if (request.method === mailMethod) return { status: isThrottled ? 450 : 451, body: `${message}, try again later` };

  const answerWith = (contentType: string, body: string): ServiceAnswer => ({
    status,
    headers: { "content-type": contentType, ...(isThrottled && { "retry-after": `${retryAfterS}` }) },
    body,
  });
  if (!isOfAws(request)) return answerWith("application/json", JSON.stringify({ ok: false, error: { type, message } }));

  const sentType = String(request.headers["content-type"]);
  if (sentType.includes("json")) return answerWith(sentType, JSON.stringify({ __type: awsCode, message }));

  const error = `<Error><Code>${awsCode}</Code><Message>${message}</Message></Error>`;
  return answerWith("text/xml", sentType.includes("urlencoded") ? `<ErrorResponse>${error}</ErrorResponse>` : error);
}
