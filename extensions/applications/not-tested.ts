// The entries that only the run of an application lists as not tested. No kind of fault is their witness, so each says by itself
// whether the run's calls or requests leave it open.
import type { NotTestedEntry, WitnessInput } from "../../run/index.js";
import { nameOfStep } from "./cells/cell.js";
import { matrixIn } from "./cells/events.js";
import { isRefusedForGood } from "./effects/refused-for-good.js";
import { effectsPromised, serviceCalled, type ServiceCall } from "./effects/events.js";
import { requestBroken, requestKindSeen } from "./requests/events.js";

const linksWithUnnamedRequests = ({ history }: WitnessInput): readonly string[] => [
  ...new Set(requestKindSeen.in(history.others).flatMap(({ detail }) => (detail.unreadable ? detail.link : []))),
];

/** The links with requests that could have got an error, of which none has. */
function linksWithoutErrors({ history: { others } }: WitnessInput): readonly string[] {
  const refusable = requestKindSeen.in(others).flatMap(({ detail }) => (detail.refusable ? detail.link : []));
  const refused = requestBroken.in(others).flatMap(({ detail }) => (detail.how === "error-answer" ? detail.link : []));
  return [...new Set(refusable).difference(new Set(refused))];
}

/** Whether the application calls the outside service for its ids, and none of them was refused for good. */
function lacksRefusedId({ history: { others } }: WitnessInput): boolean {
  const calls = serviceCalled.in(others).map(({ detail }) => detail);
  return (
    effectsPromised.in(others)[0]?.detail.ordered === false &&
    calls.some(({ ids }) => ids.length > 0) &&
    !calls.some(isRefusedForGood)
  );
}

/** Whether the application sends idempotency keys, and no call with one has got this sort of answer. */
const lacksAnswer =
  (isOfSort: (call: ServiceCall) => boolean) =>
  ({ history }: WitnessInput): boolean => {
    const calls = serviceCalled.in(history.others).map(({ detail }) => detail);
    return calls.some((call) => call.idempotency_key !== undefined) && !calls.some(isOfSort);
  };

/** The steps of the learned ways that no cell has broken. */
function stepsWithoutCells({ history }: WitnessInput): readonly string[] {
  const { results = [], listed } = matrixIn(history.others) ?? {};
  const namesIn = (some: typeof results) =>
    new Set(some.flatMap(({ cell }) => cell.hits.slice(0, 1).map(({ step }) => nameOfStep(step))));
  const tested = namesIn(results.filter(({ outcome }) => outcome !== "not-tested"));
  return listed === undefined ? [...namesIn(results).difference(tested)] : [];
}

export const notTested: Readonly<Record<string, NotTestedEntry>> = {
  "unnamed-requests": {
    topic: "requests that Minos could not read",
    message:
      "Some requests between services could be broken only by their order, so no such break counts as a hit of a statement. Their connection is encrypted, has an unknown protocol, or made Minos lose its place.",
    applies: (input) => linksWithUnnamedRequests(input).length > 0,
    scope: linksWithUnnamedRequests,
  },
  "error-answers": {
    topic: "services that answer with an error",
    message:
      "A database can answer with a deadlock, Redis can be full or read-only, and a service can say 503. No request between some services has got such an error.",
    applies: (input) => linksWithoutErrors(input).length > 0,
    scope: linksWithoutErrors,
    remedy: ({ can }) => (can("service-connections") ? { nemesis: "error-answers" } : null),
    comesBefore: "broken-connections",
  },
  "refused-ids": {
    topic: "an id that the provider refuses for good",
    message:
      "A provider can refuse one id for good, and the ids behind it must then go on. That was not tested. It takes a call that names a single id.",
    applies: lacksRefusedId,
    remedy: () => ({ nemesis: "refused-ids" }),
    comesBefore: "broken-connections",
  },
  cells: {
    topic: "steps that the matrix has not broken",
    message:
      "Some steps of an id were not broken in any way, because the time ran out, or because no hit has landed there.",
    applies: (input) => stepsWithoutCells(input).length > 0,
    scope: stepsWithoutCells,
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
