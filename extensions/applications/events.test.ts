// One event of each kind that this extension records, with every optional field filled in.
import { test } from "vitest";
import { expectReaderAndSchemaAgree } from "../../history/testing/event-schema.js";
import { callAbandoned, earlierWorkDone, effectsAwaited, effectsPromised, serviceCalled } from "./effects/events.js";
import { callClosed } from "./schedule/events.js";
import { candidatePaused } from "./election/events.js";
import { hostDialled, hostDistrusted, hostListed } from "./outside-service/played-hosts.js";
import { requestBroken, requestKindSeen } from "./requests/events.js";
import { linkOutOfReach } from "./requests/out-of-reach.js";
import { ruleJudged } from "./rule/events.js";
import { webhookDelivered, webhookDue } from "./webhooks/events.js";

const events = [
  effectsPromised.of({
    delivery: "exactly-once",
    ordered: false,
    source: "both",
    routes: ["POST /charges"],
    route_promises: [{ route: "MAIL *", delivery: "at-least-once" }],
    has_webhooks: true,
  }),
  webhookDue.of({ id: 1_100_000_001, event: "evt_1100000001_1", route: "POST /charges", trouble: "twice" }),
  webhookDelivered.of({ event: "evt_1100000001_1", node: "n1", began_ns: 1, error: "404" }),
  serviceCalled.of({
    caller: "n1",
    method: "POST",
    path: "/charges",
    ids: [1_100_000_001],
    places: [{ name: "order", ids: [1_100_000_001] }],
    is_followed: true,
    is_login: true,
    assumed_key_in: "the header idempotency-key",
    repeated_ids: [1_100_000_001],
    is_stored_error: true,
    service: "wiremock",
    route: "POST /charges",
    digest: "5f1c09ab",
    other_body: "tolerated",
    status: 200,
    unread_body: true,
    idempotency_key: "first",
    result: "carried-out",
    trouble: "lose-answer",
  }),
  effectsAwaited.of({ outcome: "arrived", bound_ms: 30_000 }),
  callAbandoned.of({ caller: "n1", ids: [1_100_000_001] }),
  earlierWorkDone.of({ routes: ["POST /charges"] }),
  hostListed.of({ host: "api.pay.example", address: "192.0.2.1" }),
  hostDialled.of({ host: "api.pay.example", caller: "n1" }),
  hostDistrusted.of({ host: "api.pay.example", caller: "n1" }),
  callClosed.of({ caller: "n1", ids: [1_100_000_001], open_ms: 20, is_abandoned: false }),
  requestKindSeen.of({
    link: "api>db",
    kind: "encrypted request 1",
    moment: "answer",
    refusable: true,
    unreadable: "encrypted",
  }),
  requestBroken.of({
    link: "api>db",
    kind: "COMMIT",
    caller: "api-1",
    server: "db",
    how: "answer-lost",
    ids: [1_100_000_042],
    retry: true,
  }),
  linkOutOfReach.of({ caller: "api", server: "pool", why: "excluded-server" }),
  candidatePaused.of({ thread: 1, paused_ms: 2_000 }),
  ruleJudged.of({
    checked: 3,
    violations: [{ class: "sold twice", message: "A seat was sold twice.", operations: [0] }],
    error: "the rule's judge failed",
  }),
];

test.each(events)("the reader and the published schema refuse the same changes of an event: $what", (event) => {
  expectReaderAndSchemaAgree({ ...event, time: 1 });
});
