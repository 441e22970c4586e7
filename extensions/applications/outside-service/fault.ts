// The fault of the outside service, which Minos plays for an application (extensions/applications/outside-service/). The service itself
// counts the calls that it has disturbed, and that confirms the fault.
import { ClusterError } from "../../../cluster/index.js";
import type { ServiceFault } from "./desk.js";
import {
  alternatives,
  defineKind,
  notYet,
  oneOf,
  type Action,
  type Confirmation,
  type Observation,
} from "../../../nemesis/index.js";
import { outsideServiceOf } from "./service.js";
import { generalTroubles, isOfOneId, isRefusal, serviceTroubles, type ServiceTrouble } from "../effects/events.js";

const descriptions: Readonly<Record<ServiceTrouble, { readonly title: string; readonly begins: string }>> = {
  "lose-answer": { title: "lost answers of the service", begins: "The outside service loses every second answer" },
  refuse: { title: "service unavailable", begins: "The outside service refuses all calls" },
  hold: { title: "held calls to the service", begins: "The outside service holds the calls of one caller" },
  throttle: { title: "rate limit of the service", begins: "The outside service limits the rate of all calls" },
  "fail-after": {
    title: "errors after the work",
    begins: "The outside service fails after every second call that it carries out",
  },
  "refuse-id": { title: "one id refused for a while", begins: "The outside service refuses the calls of one id" },
  "refuse-id-for-good": {
    title: "one id refused for good",
    begins: "The outside service refuses the calls of one id for good",
  },
};

export const confirmBy = (observe: () => Observation): Confirmation => ({ probes: () => ({}), evaluate: observe });

function disturbCalls(trouble: ServiceTrouble): Action {
  const isForGood = trouble === "refuse-id-for-good";
  let fault: ServiceFault | undefined;
  const evidence = () => ({ extra: { calls_disturbed: fault?.disturbedCount ?? 0 } });
  const observeStart = (): Observation =>
    fault !== undefined && fault.disturbedCount > 0
      ? { confirmed: true, evidence: evidence() }
      : notYet(
          isForGood
            ? { no_effect: { cause: "no-request", message: "no call to the outside service named a single id" } }
            : { missing: "the application made no call to the outside service" },
        );

  return {
    async begin(cluster) {
      const service = outsideServiceOf(cluster);
      if (service === undefined) throw new ClusterError("this cluster has no outside service");

      // An application may try each refused id for ever, and many of them would amount to an overload.
      if (isForGood) service.desk.acceptAllIds();
      fault = isOfOneId(trouble)
        ? service.desk.refuseId(null, isForGood ? "for-good" : "for-a-while")
        : service.desk.disturb(trouble);
    },
    async end() {
      if (!isForGood || fault?.disturbedCount === 0) fault?.end();
    },
    callMustSucceed: true,
    confirmOn: () => confirmBy(observeStart),
    confirmOff: () => confirmBy(() => ({ confirmed: true, evidence: evidence() })),
  };
}

/** What the story says that Minos did as the outside service, by the field `how`. */
const troublePhrases: Readonly<Record<ServiceTrouble, string>> = {
  "lose-answer": "dropped every second answer of the outside service",
  refuse: "refused all calls to the outside service",
  hold: "held the calls of one caller to the outside service",
  throttle: "refused all calls to the outside service with a rate limit",
  "fail-after": "let every second call to the outside service fail after its work was done",
  "refuse-id": "refused the calls of one id to the outside service",
  "refuse-id-for-good": "let the outside service refuse one id for good",
};

export const outsideServiceFault = defineKind("outside-service", {
  fields: { how: oneOf(serviceTroubles) },
  description:
    "Disturbs the calls to [the outside service](applications.md#faults-of-the-outside-service). With `how: lose-answer`, every other " +
    "call is carried out and gets no answer, and with `fail-after` it then gets 500. With `refuse`, each call gets " +
    "503, and with `throttle` 429. With `hold`, the calls of one caller get no answer until the fault ends. " +
    "With `refuse-id`, only the calls of one id get 503. With `refuse-id-for-good`, they get 422, also after the fault has ended.",
  confirmedOn: "the service has disturbed a call",
  confirmedOff: "the service has answered the calls that it held",
  title: ({ how }) => descriptions[how].title,
  begins: ({ how }) => descriptions[how].begins,
  ends: ({ how }) =>
    how === "refuse-id-for-good" ? "The outside service goes on refusing that id" : "The outside service answers again",
  // A refused call has no effect, and any other trouble hides one from the caller. These two provoke different bugs.
  countsAs: ({ how }) => ["outside-service", isRefusal(how) ? "refused calls" : "hidden effects"],
  layer: "clients",
  needs: ["outside-service"],
  needsOfSystem: "a client with the function `submit`",
  onlyByName: true,
  problems: ({ target }) =>
    target.by === "all" ? [] : ['all nodes share the service, so give it the target { by: "all" }'],
  // The fault claims no node, so it keeps no other fault from one.
  phrase: (faults, { lasting }) => {
    const phrase = alternatives(faults.map(({ how }) => troublePhrases[how]));
    return faults.every(({ how }) => how === "refuse-id-for-good") ? phrase : `${phrase} ${lasting}`;
  },
  endsWithoutLoad: () => true,
  plan: ({ how }) => ({ type: "planned", targets: [], action: { ...disturbCalls(how), nodes: [] } }),
  draw: ({ random }) => ({ target: { by: "all" as const }, how: random.pick(generalTroubles) }),
});
