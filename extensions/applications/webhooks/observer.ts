// Gives a run its sender of webhooks, if the client has the function for them.
import { setMaxListeners } from "node:events";
import { connectTo, servingOf, type Cluster, type NodeName } from "../../../cluster/index.js";
import type { JsonValue } from "../../../history/index.js";
import type { Observer, RunContext } from "../../../run/index.js";
import { partsOf } from "../../../workloads/index.js";
import { outsideServiceOf, type OutsideService } from "../outside-service/service.js";
import { WebhookClients } from "./clients.js";
import { webhookFunction } from "./events.js";
import { WebhookSender } from "./sender.js";

const senders = new WeakMap<OutsideService, WebhookSender>();

/** The sender of the run on this cluster, once its load has begun. */
export function webhookSenderOf(cluster: Pick<Cluster, "hostedServices">): WebhookSender | undefined {
  const service = outsideServiceOf(cluster);
  return service && senders.get(service);
}

export function observeWebhooks(run: RunContext): Pick<Observer, "beforeLoad" | "afterTeardown"> | null {
  const { test, cluster, runtime, recording } = run;
  const { system, plan, workload } = test;
  const service = outsideServiceOf(cluster);
  const hasEffects = partsOf(workload).some(({ awaitsEffects }) => awaitsEffects);
  if (service === undefined || !hasEffects || !system.functions.includes(webhookFunction)) return null;

  const timeoutMs = plan.operation_timeout_ms;
  const clients = new WebhookClients((node) => connectTo(cluster, system, node as NodeName), timeoutMs);
  const isOver = new AbortController();
  setMaxListeners(0, isOver.signal);

  return {
    beforeLoad() {
      const { desk } = service;
      const sender = new WebhookSender({
        recording,
        delay: (ms) => runtime.delay(ms, isOver.signal),
        nodes: servingOf(system, cluster.nodes).servers,
        areRoutesStated: Object.values(desk.ledger.settings.routes).some(({ webhook }) => webhook === true),
        timeoutMs,
        send: (node, key, input) => clients.send(node, key, input),
      });
      senders.set(service, sender);
      desk.onCarriedOut = (read, ids, answer) => sender.report(read, ids, answer);

      const submitsByProcess = new Map<unknown, { readonly id: number; readonly key: JsonValue }>();
      recording.subscribe((event) => {
        if (!("process" in event) || event.function !== "submit") return;
        if (event.type === "invoke") submitsByProcess.set(event.process, { id: Number(event.input), key: event.key });

        const submit = submitsByProcess.get(event.process);
        if (submit !== undefined) sender.noteSubmit(submit.id, submit.key, event.type === "invoke");
      });
    },
    async afterTeardown() {
      isOver.abort();
      clients.close();
    },
  };
}
