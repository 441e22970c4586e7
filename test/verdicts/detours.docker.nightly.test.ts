// A partition that the nodes' data can pass by way of another service does not count as tested.
import { execFileSync } from "node:child_process";
import { beforeAll, expect, test } from "vitest";
import { describeWithCompose } from "../../docker/compose/testing/tiny-project.js";
import { projectOf } from "./project.js";

async function verdictOfPartition() {
  const project = projectOf("detour");
  const options = "--compose compose.yaml --nemesis partition --time-limit 15s --rate 40 --seed 1".split(" ");
  await project.minos(["run", "--client", "python3 client.py", ...options]);
  return project.verdict();
}

await describeWithCompose("a store whose nodes can reach each other through a proxy", () => {
  beforeAll(() => void execFileSync("bash", ["examples/compose/build-images.sh"]));

  test("the verdict says that the data has gone through the proxy during the cut", async () => {
    const { checkers, notTested = [] } = await verdictOfPartition();

    expect(notTested.map(({ id }) => id)).toContain("partitions");
    expect(checkers.flatMap(({ warnings = [] }) => warnings)).toContainEqual(
      expect.stringMatching(/still reached each other through proxy/),
    );
  }, 150_000);
});
