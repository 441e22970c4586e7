// Kafka's transactions on real brokers. The night runs the files of `systems` side by side, but these runs need the
// whole machine.
import { expect, test } from "vitest";
import { documentOf, minos, temporaryFolder } from "../../../test/testing/minos.js";
import { expectValid } from "../../../test/testing/verdicts.js";
import { describeInstalled } from "../../testing/installed.js";
import { entry } from "../index.js";

const command = ["run", "--system", "kafka", "--workload", "log-transactions", "--json"];
const runWith = (...flags: readonly string[]) => minos([...command, ...flags], { cwd: temporaryFolder() });

// A late offset may cause the first violation, so the run goes on until late commits and aborts have shown too.
const lateRequests = ["--nemesis", "late-requests", "--on-violation", "continue"];
const underLateRequests = (protocol: string, timeLimit: string) =>
  runWith(...lateRequests, "--time-limit", timeLimit, "--set", `transaction_protocol=${protocol}`);

await describeInstalled(entry, "Kafka's transactions under late requests", () => {
  test("break with the older protocol, and the verdict names the late request and the known bug", async () => {
    // On a slow machine, a run of one minute has shown only a single violation.
    const { violations } = documentOf(await underLateRequests("v1", "3m"));
    const message: unknown = expect.stringContaining("may have taken the late copy for a part of the next write");
    const known: unknown = expect.objectContaining({ link: expect.stringContaining("KAFKA-17754") as unknown });
    expect(violations).toContainEqual(expect.objectContaining({ message, known }));
  });

  test("are valid with the newer protocol", async () => expectValid(await underLateRequests("v2", "60s"), 1));
});
