// Removes an exited container through the Container Runtime Interface (CRI), as `crictl rm` does.
//
// A kubelet waits longer before each restart of a container, up to five minutes, and counts that time from the end of the
// last exited container. After a few kills, a test would do nothing but wait. If the exited containers are gone, the
// kubelet restarts at once, in the same pod and with the same volumes.
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { connect as connectHttp2 } from "node:http2";
import { connect } from "node:net";
import { processesOf } from "./processes.js";

const answerWithinMs = 5_000;

/** The agent's parent belongs to the runtime. With containerd it is a shim, whose arguments name the socket. */
function findSocket(): string {
  const args = readFileSync(`/proc/${process.ppid}/cmdline`, "utf8").split("\0");
  const ofContainerd = args.filter((_, index) => args[index - 1] === "-address");
  const sockets = ["/run/crio/crio.sock", "/run/cri-dockerd.sock", ...ofContainerd];

  const path = sockets.map((socket) => `/proc/${process.ppid}/root${socket}`).find(existsSync);
  if (path === undefined) throw new Error("the socket of the container runtime was not found");
  return path;
}

export async function removeExited(containerId: string): Promise<void> {
  // The runtime would also remove a container that runs.
  if (processesOf(containerId).length > 0) return;

  const path = findSocket();

  // A RemoveContainerRequest has the id as its field 1, and gRPC puts five bytes with its length before it.
  const message = Buffer.concat([Buffer.of(0x0a, containerId.length), Buffer.from(containerId)]);
  const body = Buffer.concat([Buffer.of(0, 0, 0, 0, message.length), message]);
  const session = connectHttp2("http://localhost", { createConnection: () => connect(path) });
  session.on("error", () => undefined);

  try {
    const call = session.request({
      ":method": "POST",
      ":path": "/runtime.v1.RuntimeService/RemoveContainer",
      "content-type": "application/grpc",
    });
    call.on("error", () => undefined).end(body);

    const signal = AbortSignal.timeout(answerWithinMs);
    const [headers] = (await once(call, "response", { signal })) as [Record<string, string>];
    if (headers["grpc-message"]) throw new Error(headers["grpc-message"]);
  } finally {
    session.destroy();
  }
}
