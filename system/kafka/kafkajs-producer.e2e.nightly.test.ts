// The night runs the files of `systems` side by side. This load needs the whole machine, or its runner is starved.
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { documentOf, minos, temporaryFolder } from "../../test/testing/minos.js";
import { expectValid } from "../../test/testing/verdicts.js";
import { describeInstalled } from "../testing/installed.js";
import { entry } from "./index.js";

const plan = resolve("examples/kafkajs-loses-records.yaml");
const runWith = (producer: string) =>
  minos(["run", "--plan", plan, "--set", `producer=${producer}`, "--json"], { cwd: temporaryFolder() });

await describeInstalled(entry, "the producer of kafkajs, while a follower pauses", () => {
  test("loses a record if it is idempotent, and the verdict names the library", async () => {
    const { violations } = documentOf(await runWith("kafkajs-idempotent"));
    const message: unknown = expect.stringContaining("kafkajs 2.2.4");
    expect(violations).toContainEqual(expect.objectContaining({ class: "lost write", message }));
  });

  test("is valid without retries", async () => expectValid(await runWith("kafkajs"), 1));
});
