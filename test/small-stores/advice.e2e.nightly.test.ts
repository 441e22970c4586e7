// Shows on a real process that following the advice for disk errors takes them off the terminal's list.
import { expect, test } from "vitest";
import { asLocalProcess, runSmallStore } from "./small-stores.js";

test("a correct store that ends at each disk error has a witness of them after deep", async () => {
  const result = await runSmallStore([...asLocalProcess("store"), "--nemesis", "deep", "--time-limit", "15s"]);

  expect(result.tested?.map(({ id }) => id)).toContain("failed-writes");
  expect(result.not_tested?.find(({ id }) => id === "failed-writes")?.advice).toBeUndefined();
});
