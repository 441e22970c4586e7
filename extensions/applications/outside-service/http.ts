// Speaks HTTP at an entrance (entrance.ts). Each request is read whole and handed to the desk, which decides whether the
// mock gets it. The mock sees the caller's own headers and bytes, so its stubs and its checks of signatures still match.
import { createServer, request as send, type IncomingMessage, type ServerResponse } from "node:http";
import { constants, createServer as createHttp2Server, Http2ServerResponse, type Http2ServerRequest } from "node:http2";
import type { Socket } from "node:net";
import { TLSSocket } from "node:tls";
import { messageOf } from "../../../common/index.js";
import type { Address } from "../../../cluster/index.js";
import { jsonAnswer } from "./answers.js";
import type { Desk } from "./desk.js";
import { keepAliveMs, mockTimeoutMs, type Entrance } from "./entrance.js";
import { bytesOf, textOf, type ServiceAnswer, type ServiceRequest } from "./request.js";

/** Returns the function that serves a connection. */
export function httpServerOf(entrance: Entrance, desk: Desk): (socket: Socket) => void {
  const onRequest = (incoming: Incoming, response: Outgoing): void => {
    // A caller that dies in the middle of its request has made no call.
    serve(entrance, desk, incoming, response).catch(() => hangUp(response));
  };
  const http1 = createServer({ keepAliveTimeout: keepAliveMs }, onRequest);
  const http2 = createHttp2Server(onRequest);

  return (socket) => {
    const server = socket instanceof TLSSocket && socket.alpnProtocol === "h2" ? http2 : http1;
    server.emit("connection", socket);
  };
}

type Incoming = IncomingMessage | Http2ServerRequest;
type Outgoing = ServerResponse | Http2ServerResponse;

/** Other calls share a connection of HTTP/2, so only the stream of this one is reset. */
function hangUp(response: Outgoing): void {
  if (response instanceof Http2ServerResponse) response.stream.close(constants.NGHTTP2_INTERNAL_ERROR);
  else response.destroy();
}

async function serve(entrance: Entrance, desk: Desk, incoming: Incoming, response: Outgoing) {
  const { caller, service, mock, basePath = "" } = entrance;
  const { method = "GET", url = "", headers } = incoming;
  const bytes = await bytesOf(incoming);

  const hasBasePath = url.startsWith(basePath);
  const request: ServiceRequest = {
    caller,
    service,
    method,
    target: hasBasePath ? url.slice(basePath.length) : url,
    headers,
    body: bytes && textOf(bytes, headers["content-encoding"]),
    forward: mock && (() => forward(incoming, bytes, mock).catch(badGateway)),
  };
  response.once("close", () => desk.noteClosed(request));

  const answer = hasBasePath ? await desk.take(request) : desk.turnAway(request, forbidden);
  if (answer === null) return hangUp(response);

  response.statusCode = answer.status;
  for (const [name, value = ""] of Object.entries(answer.headers ?? {})) response.setHeader(name, value);
  response.end(answer.body);
}

const forbidden = jsonAnswer(403, { status: "forbidden: keep the whole address in MINOS_SERVICE_URL" });
const badGateway = (error: unknown): ServiceAnswer =>
  jsonAnswer(502, { status: `Minos could not pass the call on to the mock: ${messageOf(error)}` });

/** A hop-by-hop header describes one connection, so a proxy must not pass it on. */
const hopByHop = new Set([
  "connection",
  "keep-alive",
  "transfer-encoding",
  "upgrade",
  "http2-settings",
  "expect",
  "te",
]);

/** The other headers, as their sender has spelt them. Some libraries look a header up by its exact name. */
function endToEndHeadersOf({ rawHeaders, headers }: Incoming) {
  const names = rawHeaders.filter((name, index) => index % 2 === 0 && !hopByHop.has(name.toLowerCase()));
  return Object.fromEntries(names.map((name) => [name, headers[name.toLowerCase()]]));
}

/** Each call gets a new connection, because the mock may close an idle one just when it is used again. */
async function forward(incoming: Incoming, bytes: Buffer | null, mock: Address): Promise<ServiceAnswer> {
  if (bytes === null) throw new Error("the body is too large");

  // A body that came in chunks goes on in one piece. Node would state no length for that of a DELETE or a GET.
  const length = "transfer-encoding" in incoming.headers && { "Content-Length": bytes.length };
  const headers = { ...endToEndHeadersOf(incoming), ...length };

  const options = { ...mock, method: incoming.method, path: incoming.url, headers };
  const signal = AbortSignal.timeout(mockTimeoutMs);
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    send({ ...options, agent: false, signal }, resolve)
      .on("error", reject)
      .end(bytes);
  });

  const body = await bytesOf(answer);
  if (body === null) throw new Error("its answer is too large");
  return { status: answer.statusCode ?? 502, headers: endToEndHeadersOf(answer), body };
}
