// Kafka's transactions on real brokers.
import { expect, test } from "vitest";
import { documentOf, lenientPlan, lenientRequirements, minos, temporaryFolder } from "../../../test/testing/minos.js";
import { expectValid } from "../../../test/testing/verdicts.js";
import { describeInstalled } from "../../testing/installed.js";
import { entry } from "../index.js";

const command = ["run", "--system", "kafka", "--workload", "log-transactions", "--json"];

/** New brokers need a while for their first transaction, and Minos gives up a fault that finds no write to hold back. */
const warmUpMs = 15_000;

/** The fault lasts for nearly the whole run, because only few late requests arrive at a moment at which they do harm. */
function underLateRequests(protocol: string, forMs: number) {
  const plan = lenientPlan({
    settings: `transaction_protocol=${protocol}`,
    faults: [{ kind: "late-requests", target: { by: "all" }, at_ms: warmUpMs, for_ms: forMs }],
    time_limit_ms: warmUpMs + forMs + 3_000,
    rate_per_s: 80,
    requirements: { ...lenientRequirements, operations_per_node: 0 },
  });
  return minos([...command, ...plan], { cwd: temporaryFolder() });
}

await describeInstalled(entry, "Kafka's transactions under late requests", () => {
  test(
    "break with the older protocol, and the verdict names the late request and the known bug",
    { timeout: 1_200_000 },
    async () => {
      // The first violation ends the run. On a busy machine, two minutes of this fault have passed without one.
      const { violations } = documentOf(await underLateRequests("v1", 900_000));
      const message: unknown = expect.stringContaining("may have taken the late copy for a part of the next write");
      const known: unknown = expect.objectContaining({ link: expect.stringContaining("KAFKA-17754") as unknown });
      expect(violations).toContainEqual(expect.objectContaining({ message, known }));
    },
  );

  test("are valid with the newer protocol", async () => expectValid(await underLateRequests("v2", 30_000), 1));
});
