import { expect, test } from "vitest";
import { whyWebhookFailsWithoutFault, type Webhook } from "./evidence.js";

const firstFaultNs = 10;
const failure = (endedNs: number) => ({ event: "evt", node: "app", began_ns: 0, endedNs, error: "KeyError('x')" });
const acknowledgement = { ...failure(20), error: undefined };

function reasonFor(changes: Partial<Webhook>): string | undefined {
  const webhook = { id: 7, event: "evt", route: "POST /charges", dueNs: 0, deliveries: [], ...changes };
  return whyWebhookFailsWithoutFault(new Map([["7", [webhook]]]), firstFaultNs)?.message;
}

test("a webhook that keeps failing before any fault casts doubt on the client, and shows its error", () => {
  expect(reasonFor({ deliveries: [1, 2, 3, 11].map(failure) })).toBe(
    "the webhook of the id 7 failed even before any fault (KeyError('x'))",
  );
});

test.each<[string, Partial<Webhook>]>([
  ["was acknowledged in the end", { deliveries: [...[1, 2, 3].map(failure), acknowledgement] }],
  ["has failed only twice before the first fault", { deliveries: [1, 2, 11, 12].map(failure) }],
  ["Minos has sent too early on purpose", { trouble: "early", deliveries: [1, 2, 3].map(failure) }],
])("a webhook that %s casts no doubt on the client", (_, changes) => {
  expect(reasonFor(changes)).toBeUndefined();
});
