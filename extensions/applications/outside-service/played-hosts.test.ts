// An application charges at one played host, and only then mails at another.
import { expect, test } from "vitest";
import { serviceCalled } from "../effects/events.js";
import { excuseOfDistrust, hostDialled, hostDistrusted, hostListed } from "./played-hosts.js";
import { whyDistrusted, whyUnreached } from "./played-hosts.js";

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

test("a distrust excuses the application, unless a later call refutes it", () => {
  const call = {
    ...contact,
    service: contact.host,
    method: "POST",
    path: "/",
    ids: [],
    result: "carried-out",
  } as const;
  const events = [hostDistrusted.of(contact), serviceCalled.of(call)].map((event, time) => ({ ...event, time }));

  expect(excuseOfDistrust(events.slice(0, 1))).toMatchObject({ cause: "no-observation", covers: "everything" });
  expect(excuseOfDistrust(events)).toBeNull();
});

test("only a call of the same caller to the same host refutes a distrust", () => {
  const reasonAfter = (caller: string, service: string) => {
    const call = serviceCalled.of({ caller, service, method: "POST", path: "/", ids: [], result: "carried-out" });
    return whyDistrusted([hostDistrusted.of(contact), call].map((event, time) => ({ ...event, time })));
  };

  expect(reasonAfter("shop", "api.pay.example")).toBeNull();
  expect(reasonAfter("worker", "api.pay.example")).not.toBeNull();
  expect(reasonAfter("shop", "api.mail.example")).not.toBeNull();
});
