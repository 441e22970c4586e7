// A process that answers puts of numbers in three protocols, and logs its own times for each.
// It sends its ports to its parent, and answers each message with the log since the last one.
import { once } from "node:events";
import { type ServerHttp2Stream, createServer as createHttp2Server } from "node:http2";
import { createServer, type AddressInfo, type Server } from "node:net";
import { createInterface } from "node:readline";
import { Message } from "../../../../system/etcd/grpc/protobuf.js";
import { nodeId, type ClientResponse } from "../../../../system/store/core/interface.js";
import { decodeRequest } from "../../../../system/store/runtime/client-codec.js";
import { encodeResponse } from "../../../../system/store/runtime/testing/encode.js";
import { FrameReader } from "../../../../system/store/runtime/frame.js";

export type Ports = Readonly<Record<"store" | "lines" | "grpc", number>>;

/** For each number: when its request had arrived, and when its answer had not yet left, by `process.hrtime`. */
export type Times = ReadonlyMap<number, readonly [arrivedNs: bigint, answeredNs: bigint]>;

const times = new Map<number, readonly [bigint, bigint]>();

/** Some answers wait, so that others overtake them. */
function serve(number: number, arrivedNs: bigint, send: () => void): void {
  const answer = (): void => {
    if (!times.has(number)) times.set(number, [arrivedNs, process.hrtime.bigint()]);
    send();
  };
  if (number % 16 === 0) setTimeout(answer, 2);
  else answer();
}

let lastSession = 0;
const store = createServer((socket) => {
  const reader = new FrameReader();
  const send = (response: ClientResponse): void => void socket.write(encodeResponse(response));
  socket.on("data", (chunk: Buffer) => {
    const arrivedNs = process.hrtime.bigint();
    for (const request of reader.push(chunk).map((payload) => decodeRequest(payload))) {
      if (request?.type === "hello") send({ type: "welcome", id: request.id, node: nodeId(1), groups: 1 });
      else if (request?.type === "open-session")
        send({ type: "session-opened", id: request.id, group: request.group, session: ++lastSession });
      else if (request?.type === "operation" && request.operation.function === "put") {
        const result = { function: "put", previous: null, index: 1 } as const;
        serve(Number(request.operation.value), arrivedNs, () => send({ type: "result", id: request.id, result }));
      }
    }
  });
});

const lines = createServer((socket) => {
  createInterface(socket)
    .on("line", (line) => serve(Number(line), process.hrtime.bigint(), () => socket.write("\n")))
    .on("error", () => undefined);
});

const grpc = createHttp2Server().on("stream", (stream: ServerHttp2Stream) => {
  const arrivedNs = process.hrtime.bigint();
  stream.on("error", () => undefined);
  stream.once("data", (request: Buffer) =>
    serve(Number(new Message(request, 5).text(2)), arrivedNs, () => {
      stream.respond({ ":status": 200 }, { waitForTrailers: true });
      stream.once("wantTrailers", () => stream.sendTrailers({ "grpc-status": "0" }));
      stream.end(Buffer.alloc(5));
    }),
  );
});

async function portOf(server: Server): Promise<number> {
  server.on("connection", (socket) => socket.setNoDelay().on("error", () => undefined));
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

process.send?.({ store: await portOf(store), lines: await portOf(lines), grpc: await portOf(grpc) } satisfies Ports);
process.on("disconnect", () => process.exit());
process.on("message", () => {
  process.send?.(times satisfies Times);
  times.clear();
});
