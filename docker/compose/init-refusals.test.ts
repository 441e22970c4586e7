// Which refused connections `minos init` takes for providers.
import { expect, test } from "vitest";
import { entryFor } from "./file/outside.js";
import { RefusedProviders } from "./init-refusals.js";
import { adviceOnRefusals, refusedConnection } from "./seal/refused-connection.js";

const refusalOf = (host: string, port: number) =>
  ({
    from: "api",
    host,
    address: "198.51.100.1",
    port,
    protocol: "tcp",
    consent: `host:${host}:${port}`,
    outside: entryFor(host, port),
  }) as const;

test("a host that is dialled for an id is a provider, and one that is dialled at the boot is only proposed", async () => {
  const refused = new RefusedProviders(["led.example"]);
  const dial = (host: string, port: number) =>
    refused.see({ type: "declared", record: refusedConnection.of(refusalOf(host, port)) });

  dial("updates.example", 443);
  await refused.submitTo([], { connect: () => Promise.reject(new Error("no service")) });
  dial("api.pay.example", 443);
  dial("mail.example", 587);
  dial("led.example", 443);
  dial("db.example", 5432);
  dial("192.0.2.9", 443);

  expect(refused.providers).toEqual(["https://api.pay.example", "smtp://mail.example:587"]);
  expect(refused.describe(refused.providers).at(-1)?.trim()).toBe('outside: ["https://updates.example"]');
});

test("the advice on a refused provider has its entry for x-minos.outside", () => {
  expect(adviceOnRefusals([refusalOf("mail.example", 465)])).toContain(
    'add outside: ["smtps://mail.example"] to x-minos',
  );
});
