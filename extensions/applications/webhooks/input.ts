// What the client's function `webhook` gets to know of the call that it reports on (docs/applications.md#webhooks).
import type { JsonValue } from "../../../history/index.js";
import type { ReadCall } from "../outside-service/ledger.js";
import { fieldsOfBody, textOfAnswer, type ServiceAnswer, type ServiceRequest } from "../outside-service/request.js";
import { pathOf } from "../outside-service/routes.js";
import type { DueWebhook } from "./events.js";

/** JSON becomes its value, and a form becomes an object with the names as they were sent. Any other body stays a text. */
function valueOfBody(message: Pick<ServiceRequest, "body" | "headers">): JsonValue {
  try {
    return JSON.parse(message.body ?? "null") as JsonValue;
  } catch {
    const named = fieldsOfBody(message).filter(({ name }) => name !== "");
    return named.length === 0 ? message.body : Object.fromEntries(named.map(({ name, value }) => [name, value]));
  }
}

export const inputOf = ({ id, event, route }: DueWebhook, { request }: ReadCall, answer: ServiceAnswer): JsonValue => ({
  id,
  event,
  route,
  path: pathOf(request),
  call: valueOfBody(request),
  answer: valueOfBody({ headers: answer.headers ?? {}, body: textOfAnswer(answer) }),
});
