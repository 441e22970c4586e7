import { expect, test } from "vitest";
import { inVirtualTime } from "../../../test/testing/clock.js";
import { batched } from "./turns.js";

test("questions that come during a lookup share the next one, even if the first fails", async () => {
  const late: Promise<string>[] = [];
  const ask = batched(async (questions: readonly string[]): Promise<string> => {
    if (!questions.includes("a")) return questions.join();
    late.push(ask("b"), ask("c"));
    throw new Error("no answer");
  });
  await expect(inVirtualTime(ask("a"))).rejects.toThrow("no answer");
  expect(await inVirtualTime(Promise.all(late))).toEqual(["b,c", "b,c"]);
});
