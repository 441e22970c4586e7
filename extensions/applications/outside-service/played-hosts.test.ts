// An application charges at one played host, and only then mails at another. No call of it has arrived.
import { expect, test } from "vitest";
import { hostDialled, hostDistrusted, hostListed, whyUnreached } from "./played-hosts.js";

const listed = [
  hostListed.of({ host: "api.pay.example", address: "192.0.2.1" }),
  hostListed.of({ host: "api.mail.example", address: "192.0.2.2" }),
];
const contact = { host: "api.pay.example", caller: "shop" };

test.each([
  ["no service connected to api.pay.example", []],
  ["shop connected to api.pay.example, but made no call there", [hostDialled.of(contact)]],
  ["shop broke off its TLS connection to api.pay.example", [hostDialled.of(contact), hostDistrusted.of(contact)]],
])("the reason names the furthest that a caller has come: %s", (message, contacts) => {
  const events = [...listed, ...contacts].map((event) => ({ ...event, time: 0 }));

  expect(whyUnreached(events)?.message).toContain(message);
});
