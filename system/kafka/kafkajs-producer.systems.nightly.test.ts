// The plan in examples/ on real brokers, with requirements that a busy machine can meet.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { anyLag, documentOf, lenientPlan, minos, temporaryFolder } from "../../test/testing/minos.js";
import { expectValid } from "../../test/testing/verdicts.js";
import { describeInstalled } from "../testing/installed.js";
import { entry } from "./index.js";

const plan = parse(readFileSync("examples/kafkajs-loses-records.yaml", "utf8")) as Record<string, unknown>;
const runWith = (producer: string) =>
  minos(["run", ...lenientPlan({ ...plan, requirements: anyLag }), "--set", `producer=${producer}`, "--json"], {
    cwd: temporaryFolder(),
  });

await describeInstalled(entry, "the producer of kafkajs, while a follower pauses", () => {
  test("loses a record if it is idempotent, and the verdict names the library", async () => {
    const { violations } = documentOf(await runWith("kafkajs-idempotent"));
    const message: unknown = expect.stringContaining("kafkajs 2.2.4");
    expect(violations).toContainEqual(expect.objectContaining({ class: "lost write", message }));
  });

  test("is valid without retries", async () => expectValid(await runWith("kafkajs"), 1));
});
