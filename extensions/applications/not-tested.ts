// The entries that only the run of an application lists as not tested. No kind of fault is their witness, so each says by itself
// whether the run's calls or requests leave it open.
import type { NotTestedEntry, WitnessInput } from "../../run/index.js";
import { serviceCalled, type ServiceCall } from "./effects/events.js";
import { requestKindSeen } from "./requests/events.js";

const linksWithUnnamedRequests = ({ history }: WitnessInput): readonly string[] => [
  ...new Set(requestKindSeen.in(history.others).flatMap(({ detail }) => (detail.unreadable ? detail.link : []))),
];

/** Whether the application sends idempotency keys, and no call with one has got this sort of answer. */
const lacksAnswer =
  (isOfSort: (call: ServiceCall) => boolean) =>
  ({ history }: WitnessInput): boolean => {
    const calls = serviceCalled.in(history.others).map(({ detail }) => detail);
    return calls.some((call) => call.idempotency_key !== undefined) && !calls.some(isOfSort);
  };

export const notTested: Readonly<Record<string, NotTestedEntry>> = {
  "unnamed-requests": {
    topic: "requests that Minos could not read",
    message:
      "Some requests between services could be broken only by their order, so no such break counts as a hit of a statement. Their connection is encrypted, has an unknown protocol, or made Minos lose its place.",
    applies: (input) => linksWithUnnamedRequests(input).length > 0,
    scope: linksWithUnnamedRequests,
  },
  "stored-errors": {
    topic: "errors that the provider stores",
    message:
      "Some providers, such as Stripe, give the error of a call to each repeat with its idempotency key. That was not tested. It takes a route with `stores_errors`, and a retry after the fault `fail-after`.",
    applies: lacksAnswer((call) => call.is_stored_error === true),
  },
  "key-conflicts": {
    topic: "conflicts of idempotency keys",
    message:
      "Some providers answer 409 to a repeat while the first call with its idempotency key is open. That was not tested. It takes a repeat during the fault `hold`.",
    applies: lacksAnswer((call) => call.result === "conflict"),
  },
};
