// A thread that judges one key after the other.
import { parentPort, workerData } from "node:worker_threads";
import { checkLinearizability } from "../linearizability/linearizability.js";
import type { AnyModel } from "../common/model.js";
import { resolveModel } from "../models/index.js";
import type { FromJudgeWorker, JudgeWorkerData, ModelReference, ToJudgeWorker } from "./messages.js";

const port = parentPort;
if (port === null) throw new Error("this file runs in a worker thread only");
const { model, ...options } = workerData as JudgeWorkerData;
const reportEveryMs = 50;

function send(message: FromJudgeWorker): void {
  port?.postMessage(message);
}

async function find(reference: ModelReference): Promise<AnyModel> {
  if (reference.kind === "built-in") return resolveModel(reference.name);
  const found = ((await import(reference.url)) as Readonly<Record<string, unknown>>)[reference.exported];
  if (typeof found === "object" && found !== null && "open" in found) return found as AnyModel;
  throw new Error(`${reference.url} exports no model called ${reference.exported}`);
}

function judge(found: AnyModel, { operations, budget, explainKeys }: ToJudgeWorker): FromJudgeWorker {
  let unreported = 0;
  let reportedMs = performance.now();
  const onVisited = (configurations: number): void => {
    unreported += configurations;
    if (performance.now() - reportedMs < reportEveryMs) return;
    send({ kind: "visited", configurations: unreported });
    unreported = 0;
    reportedMs = performance.now();
  };
  const result = checkLinearizability(operations, found, { ...options, budget, explainKeys, watch: { onVisited } });
  send({ kind: "visited", configurations: unreported });
  return { kind: "judged", result };
}

send({ kind: "started" });
const finding = find(model);
port.on("message", (task: ToJudgeWorker) => {
  finding
    .then((found) => send(judge(found, task)))
    .catch((error: unknown) => {
      const { name, message, stack } = error instanceof Error ? error : new Error(String(error));
      send({ kind: "threw", name, message, stack });
    });
});
