// The fault `error-answers` lets a service answer requests with an error, as a database does in a deadlock.
//
// A broken connection makes a library raise an exception, or try again by itself. An error is an ordinary answer on a healthy
// connection, which takes other paths: an application may not look at it, or may go on in a transaction that is aborted.
import { serverErrors } from "../../../history/index.js";
import {
  breakServiceConnections,
  defineKind,
  describeBrokenRequests,
  oneOf,
  optional,
  planProcessFault,
  requestsField,
  uncalledTargets,
} from "../../../nemesis/index.js";

export const errorAnswers = defineKind("error-answers", {
  fields: {
    of: oneOf(["services"]),
    ...requestsField,
    error: optional(
      oneOf(serverErrors),
      "The only error that is given. By default, each request gets one that fits it.",
    ),
  },
  description:
    "Lets the target answer some requests of other services with an error, and without their effect: a deadlock or a read-only transaction in PostgreSQL and MySQL, `OOM` or `READONLY` in Redis, 503 over HTTP, and `UNAVAILABLE` over gRPC. See [error answers](applications.md#error-answers).",
  confirmedOn: "a caller has got such an error",
  confirmedOff: "the relays are gone",
  title: () => "error answers between services",
  layer: "clients",
  needs: ["service-connections"],
  needsOfSystem: "a compose file in which one service calls another",
  onlyByName: true,
  problems: ({ target }, limits) => uncalledTargets(target, limits),
  phrase: (_, parts) =>
    describeBrokenRequests(
      parts,
      (count, { plural }) => `answered ${plural(count, "request")} with an error on the connections`,
    ),
  endsWithoutLoad: () => true,
  plan: ({ requests, error }, nodes, view, random) =>
    planProcessFault(
      nodes,
      view,
      breakServiceConnections(nodes, { breakages: ["error-answer"], wanted: requests, error, random }),
    ),
});
