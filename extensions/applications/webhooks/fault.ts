// The fault `webhooks`, which disturbs the webhooks of a steady load, and the family that draws it.
import { ClusterError } from "../../../cluster/index.js";
import {
  alternatives,
  defineKind,
  inTurn,
  notYet,
  oneOf,
  single,
  type Action,
  type Observation,
  type Sequence,
  type TrialContext,
} from "../../../nemesis/index.js";
import type { ServiceFault } from "../outside-service/desk.js";
import { confirmBy } from "../outside-service/fault.js";
import { webhookFunction, webhookTroubles, type WebhookTrouble } from "./events.js";
import { circumstances } from "./evidence.js";
import { webhookSenderOf } from "./observer.js";
import { latenessMsOf } from "./sender.js";

function disturbWebhooks(trouble: WebhookTrouble): Action {
  let fault: ServiceFault | undefined;
  const evidence = () => ({ extra: { webhooks_disturbed: fault?.disturbedCount ?? 0 } });
  const observeStart = (): Observation =>
    (fault?.disturbedCount ?? 0) > 0
      ? { confirmed: true, evidence: evidence() }
      : notYet({ missing: "the application made no call that has a webhook" });

  return {
    async begin(cluster) {
      fault = webhookSenderOf(cluster)?.disturb(trouble);
      if (fault === undefined)
        throw new ClusterError("the fault webhooks needs the workload effects, and a client with the function webhook");
    },
    end: async () => fault?.end(),
    callMustSucceed: true,
    confirmOn: () => confirmBy(observeStart),
    confirmOff: () => confirmBy(() => ({ confirmed: true, evidence: evidence() })),
  };
}

export const webhooksFault = defineKind("webhooks", {
  fields: { how: oneOf(webhookTroubles) },
  description:
    "Disturbs [the webhooks](applications.md#webhooks) that become due. With `how: twice`, each comes again after it was acknowledged, " +
    "with `early` before the answer to its call, with `at-once` twice at the same time, and with `late` only when the fault ends.",
  confirmedOn: "a webhook has become due",
  confirmedOff: "the late webhooks are on their way",
  title: ({ how }) => `webhooks ${how.replace("-", " ")}`,
  begins: ({ how }) => `The outside service delivers each webhook ${circumstances[how]}`,
  ends: () => "The outside service delivers its webhooks as usual",
  countsAs: ({ how }) => ["webhooks", how],
  layer: "clients",
  needs: ["webhooks"],
  needsOfSystem: "a client with the functions `submit` and `webhook`",
  onlyByName: true,
  problems: ({ target }) =>
    target.by === "all" ? [] : ['a webhook may go to any node, so give the fault the target { by: "all" }'],
  phrase: (faults, { lasting }) =>
    `delivered each webhook ${alternatives(faults.map(({ how }) => circumstances[how]))} ${lasting}`,
  endsWithoutLoad: () => true,
  plan: ({ how }) => ({ type: "planned", targets: [], action: { ...disturbWebhooks(how), nodes: [] } }),
  draw: ({ random }) => ({ target: { by: "all" as const }, how: random.pick(webhookTroubles) }),
});

/** A race of two copies needs many ids to show. */
const usualLengthMs = 1_500;

/** Disturbs the webhooks in each way in turn. */
export function troubleOfWebhooks(context: TrialContext): readonly Sequence[] {
  const { system, workload, timeLimitMs } = context.limits;
  const how = inTurn(webhookTroubles, context);
  if (how === undefined || workload?.awaitsEffects !== true || !system.functions.includes(webhookFunction)) return [];

  const lengthMs = how === "late" ? latenessMsOf(system.timing.leaseMs) : usualLengthMs;
  return [single({ kind: "webhooks", for_ms: Math.ceil(Math.min(timeLimitMs, lengthMs)), target: { by: "all" }, how })];
}
