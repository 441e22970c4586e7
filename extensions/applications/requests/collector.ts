// Records the requests between the services of an application (events.ts). All of them go into a file for the
// report. The history gets only each new kind, and each request that a fault has broken.
import { createWriteStream, type WriteStream } from "node:fs";
import { join } from "node:path";
import { redacted } from "../../../history/index.js";
import { readJsonLines, type Observer, type RunContext } from "../../../run/index.js";
import { orElse } from "../../../common/index.js";
import { requestBroken, requestKindSeen, requestsFileName, type TracedRequest } from "./events.js";
import { readTracedRequests } from "./traced-requests.js";

const maxStoredRequests = 200_000;

export interface RequestCollector extends Observer {
  /** Reads back the requests that have ended so far. Resolves to null if the file lacks some of them. */
  storedRequests(): Promise<readonly TracedRequest[] | null>;
}

export function collectRequests({ cluster, recording, directory, sharedStates }: RunContext): RequestCollector | null {
  const trace = cluster.serviceConnections?.trace;
  if (trace === undefined || directory === undefined) return null;

  trace.kinds.shared = sharedStates;

  const path = join(directory, requestsFileName);
  let file: WriteStream | undefined;
  let count = 0;

  function store(request: TracedRequest): void {
    count += 1;
    if (count === maxStoredRequests + 1)
      recording.note(`${requestsFileName} keeps only the first ${maxStoredRequests} requests, and the broken ones`);
    if (count > maxStoredRequests && request.broken === undefined) return;

    file ??= createWriteStream(path).on("error", ({ message }) => recording.note(`${path} is incomplete: ${message}`));
    file.write(
      `${JSON.stringify({ ...request, kind: redacted(request.kind), shown: request.shown && redacted(request.shown) })}\n`,
    );
  }

  return {
    beforeLoad() {
      recording.subscribe((event) => {
        if (event.type === "invoke" && event.function === "submit" && typeof event.input === "number")
          trace.ids.add(event.input);
      });
      trace.listener = {
        nowNs: () => recording.nowNs(),
        // After the end of the history there is no clock. Only a request that has waited in vain is still of interest.
        onRequest(request) {
          if (recording.isOn || (request.time > 0 && request.answer === undefined)) store(request);
        },
        onNewKind: (detail) => recording.record(requestKindSeen.of(detail)),
        onBreak: (detail) => recording.record(requestBroken.of(detail)),
      };
    },
    async storedRequests() {
      if (count > maxStoredRequests) return null;
      if (file !== undefined) await new Promise((resolve) => file?.write("", resolve));
      return readTracedRequests({ readLines: () => orElse([], () => readJsonLines(path)) });
    },
    async afterTeardown() {
      trace.listener = null;
      if (file !== undefined) await new Promise((resolve) => file?.end(resolve));
    },
  };
}
