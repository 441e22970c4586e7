// Decodes and checks the JSON bodies of API requests. As in Toxiproxy, a field that is null or missing keeps its
// default, and unknown fields are ignored.
import type { JsonValue } from "../../index.js";
import { messageOf } from "../message-of.js";
import { toxicTypes } from "./stages.js";
import type { Toxic } from "./pipe.js";

/** An error response of the API. */
export class ApiError extends Error {
  constructor(
    message: string,
    readonly status: number,
  ) {
    super(message);
  }
}

const badBody = (detail: string): ApiError => new ApiError(`bad request body: ${detail}`, 400);

function parseBody(text: string): JsonValue {
  try {
    return JSON.parse(text) as JsonValue;
  } catch (error) {
    throw badBody(messageOf(error));
  }
}

/** Returns a function that reads a field of `body`, or gives `fallback`. The field must have the fallback's type. */
function fieldsOf(body: JsonValue): <Value extends JsonValue>(name: string, fallback: Value) => Value {
  if (typeof body !== "object" || Array.isArray(body)) throw badBody("expected an object");
  const byName = new Map<string, JsonValue>(Object.entries(body ?? {}));
  return (name, fallback) => {
    const value = byName.get(name) ?? fallback;
    if (typeof value !== typeof fallback) throw badBody(`${name} must have the type ${typeof fallback}`);
    return value as typeof fallback;
  };
}

function integer(name: string, value: number): number {
  if (!Number.isInteger(value)) throw badBody(`${name} must be an integer`);
  return value;
}

/** The body of a request that creates a proxy. */
export interface ProxyInput {
  readonly enabled: boolean;
  readonly name: string;
  /** The address at which the proxy listens, as `host:port`. */
  readonly listen: string;
  /** The address to which the proxy forwards. */
  readonly upstream: string;
  /** How long the proxy keeps dialling an upstream that refuses connections. */
  readonly redialMs: number;
}

export function decodeNewProxy(text: string): ProxyInput {
  const field = fieldsOf(parseBody(text));
  const required = (name: string): string => {
    const value = field<string>(name, "");
    if (value === "") throw new ApiError(`missing required field: ${name}`, 400);
    return value;
  };

  return {
    enabled: field("enabled", true),
    name: required("name"),
    listen: field("listen", ""),
    upstream: required("upstream"),
    redialMs: integer("redial_ms", field("redial_ms", 0)),
  };
}

/** Decodes a request that updates a proxy. This server changes only the field `enabled`. */
export const decodeEnabled = (text: string): boolean => fieldsOf(parseBody(text))("enabled", true);

export function decodeNewToxic(text: string): Toxic {
  const field = fieldsOf(parseBody(text));
  const type = field<string>("type", "");
  const stream = field<string>("stream", "downstream");
  if (stream !== "upstream" && stream !== "downstream")
    throw new ApiError("stream was invalid, can be either upstream or downstream", 400);

  const attributeNames = toxicTypes.get(type)?.attributes;
  if (attributeNames === undefined) throw new ApiError("invalid toxic type", 400);
  const attribute = fieldsOf(field("attributes", {}));
  const attributes = Object.fromEntries(attributeNames.map((name) => [name, integer(name, attribute(name, 0))]));
  return { attributes, name: field("name", `${type}_${stream}`), type, stream, toxicity: 1 };
}
