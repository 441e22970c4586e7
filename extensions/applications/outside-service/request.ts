// A call to the outside service and its answer, in one form for HTTP and for mail, and what Minos reads from a call.
//
// The application calls in the format of its real provider, which Minos does not know. So Minos looks for ids anywhere
// in the path, the query and the body. All of these calls name the id 1100000042:
//
//   POST /charges/1100000042        POST /v1/charges?order=pay_1100000042        {"metadata": {"id": 1100000042}}
import { isUtf8 } from "node:buffer";
import { createHash } from "node:crypto";
import { brotliDecompressSync, unzipSync } from "node:zlib";
import { effectIds } from "../../../history/index.js";

/** A body that is larger than this, before or after it is unpacked, is not read. */
export const maxBodyBytes = 16 * 2 ** 20;
/** The method of a call that came over SMTP. Its target lists the recipients, and its body has the subject and the text. */
export const mailMethod = "MAIL";

type Headers = Readonly<Record<string, string | string[] | undefined>>;

/** A call as it has arrived. */
export interface ServiceRequest {
  readonly caller: string;
  /** The name in `x-minos.outside` that was dialled. A call to MINOS_SERVICE_URL has none. */
  readonly service?: string | undefined;
  readonly method: string;
  /** The path and the query below the service's address, as they were sent. */
  readonly target: string;
  /** The names of the headers are in lower case. */
  readonly headers: Headers;
  /** Null if the body is too large, or compressed in a way that the service cannot undo. */
  readonly body: string | null;
  /** Passes the call on to the user's mock, if there is one. A mock that cannot be reached yields an error status. */
  readonly forward?: (() => Promise<ServiceAnswer>) | undefined;
}

export interface ServiceAnswer {
  /** A status of HTTP, or a reply code of SMTP. */
  readonly status: number;
  readonly headers?: Headers;
  readonly body: string | Buffer;
}

/** Reads a stream to its end. Returns null if it is too large. */
export async function bytesOf(stream: AsyncIterable<Buffer>): Promise<Buffer | null> {
  const chunks: Buffer[] = [];
  let totalBytes = 0;
  for await (const chunk of stream) {
    totalBytes += chunk.length;
    if (totalBytes <= maxBodyBytes) chunks.push(chunk);
  }
  return totalBytes > maxBodyBytes ? null : Buffer.concat(chunks);
}

/** For each value of the header Content-Encoding, the function that undoes it. */
const unpackers = new Map<string, (body: Buffer, limits: { maxOutputLength: number }) => Buffer>([
  ["identity", (body) => body],
  ["gzip", unzipSync],
  ["deflate", unzipSync],
  ["br", brotliDecompressSync],
]);

/** Returns null if the body cannot be unpacked. */
export function textOf(bytes: Buffer, encoding = "identity"): string | null {
  try {
    return unpackers.get(encoding.toLowerCase())?.(bytes, { maxOutputLength: maxBodyBytes }).toString() ?? null;
  } catch {
    return null;
  }
}

/** A mock may spell its headers as it likes, and `name` is in lower case. */
export const headerOf = ({ headers = {} }: ServiceAnswer, name: string): string | undefined =>
  Object.entries(headers)
    .find(([spelling]) => spelling.toLowerCase() === name)?.[1]
    ?.toString();

export const textOfAnswer = (answer: ServiceAnswer): string | null =>
  textOf(Buffer.from(answer.body), headerOf(answer, "content-encoding"));

/**
 * Ten digits that stand by themselves. Digits next to a letter may be a part of a hash, and digits after a decimal
 * point are a fraction, unless a name such as `k0` stands before the point. An escape, such as `%22` in a form or `\n` in
 * JSON, separates like the sign that it stands for.
 */
const tenDigits = /(?<![\dA-Za-z]|(?<![\dA-Za-z])\d{1,20}\.)\d{10}(?![\dA-Za-z])/g;
const escapes = /%[\dA-Fa-f]{2}|\\u[\dA-Fa-f]{4}|\\[nrt]/g;

/** The ids that a text names, in their order, and each only once. */
export function idsIn(text: string): readonly number[] {
  const numbers = (text.replaceAll(escapes, " ").match(tenDigits) ?? []).map(Number);
  return [...new Set(numbers.filter((number) => number >= effectIds.min && number <= effectIds.max))];
}

/** A value in the query or the body. A nested name has dots, as in `metadata.id`. */
export interface Field {
  readonly name: string;
  readonly value: string;
}

export function fieldsOfJson(value: unknown, name: string): readonly Field[] {
  if (typeof value === "string") return [{ name, value }];
  if (typeof value !== "object") return [{ name, value: JSON.stringify(value) }];
  return Object.entries(value ?? {}).flatMap(([key, item]) => fieldsOfJson(item, name === "" ? key : `${name}.${key}`));
}

const fieldsOfForm = (text: string): readonly Field[] =>
  Array.from(new URLSearchParams(text), ([name, value]) => ({ name, value }));

/** Many senders state no content type or a wrong one, so the body itself says whether it is JSON or a form. */
export function fieldsOfBody({ body, headers }: Pick<ServiceRequest, "body" | "headers">): readonly Field[] {
  const text = body ?? "";
  if (/^[\w.%[\]-]+=/.test(text)) return fieldsOfForm(text);

  try {
    return fieldsOfJson(JSON.parse(text), "");
  } catch {
    // The boundary between the parts of a body is drawn anew for each try.
    const boundary = /boundary="?([^";]+)/.exec(String(headers["content-type"]))?.[1];
    return [{ name: "", value: boundary === undefined ? text : text.replaceAll(boundary, "") }];
  }
}

export function fieldsOf(request: ServiceRequest): readonly Field[] {
  const query = /\?(.*)/.exec(request.target)?.[1] ?? "";
  return [...fieldsOfForm(query), ...fieldsOfBody(request)];
}

/** A request for a token of OAuth 2 (RFC 6749) names its grant type. */
export const asksForToken = (fields: readonly Field[]): boolean => fields.some(({ name }) => name === "grant_type");

/** The text that a value holds in Base64, or null. Some providers, such as Pub/Sub and SES, take a whole message in that form. */
export function base64TextOf(value: string): string | null {
  if (value.length < 14 || /[^\w+/=-]/.test(value)) return null;

  const bytes = Buffer.from(value, "base64");
  return isUtf8(bytes) ? bytes.toString() : null;
}

export function idsOf({ target, body }: ServiceRequest, fields: readonly Field[]): readonly number[] {
  return idsIn([target, body ?? "", ...fields.flatMap(({ value }) => base64TextOf(value) ?? [])].join(" "));
}

/** A short hash of the query and the body, which does not depend on the order of their fields. */
export function digestOf(fields: readonly Field[]): string {
  const lines = fields.map(({ name, value }) => JSON.stringify([name, value]));
  return createHash("sha256").update(lines.toSorted().join()).digest("hex").slice(0, 8);
}

/** Matches the parameters of a presigned URL at S3, Google Cloud Storage or Azure. A client may sign each try anew. */
const signatureParameter =
  /^(?:x-amz-.*|x-goog-.*|awsaccesskeyid|googleaccessid|signature|expires|sig|se|st|ske|skt)$/i;
/** Matches the parameters of OAuth. Each try has a new nonce, and a worker that has restarted has a new token. */
const oauthParameter = /^(?:oauth_.*|access_token)$/i;
/** Over plain HTTP, several clients of S3 sign each chunk of an upload within its body. */
const chunkSignature = /(?:;chunk-signature=|x-amz-trailer-signature:)[\da-f]+/g;

/** A text that two calls share if they have the same method and address, apart from their credentials. */
export function addressOf(request: ServiceRequest): string {
  const [path, query = ""] = request.target.split(/\?(.*)/);
  const parameters = fieldsOfForm(query).filter(
    ({ name }) => !signatureParameter.test(name) && !oauthParameter.test(name),
  );
  return JSON.stringify([request.service, request.method, path, digestOf(parameters)]);
}

/** A digest that two calls share if they have the same body, apart from its signatures. */
export function digestOfBody(request: ServiceRequest): string {
  const body = request.body?.replaceAll(chunkSignature, "") ?? null;
  return digestOf(fieldsOfBody({ ...request, body }));
}
