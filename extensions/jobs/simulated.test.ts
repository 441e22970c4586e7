// What `minos jobs` prints and refuses if the runs are simulated.
import { expect, test } from "vitest";
import { project } from "./testing/project.js";
import "../simulation/extension.js";
import "../../system/extension.js";

test("a shard of a simulated hunt gets a thousand seeds", async () => {
  const { out } = await project().jobs(..."--json swarm hunt --workers 20 -- --seed 1 --runs 50000".split(" "));

  expect(JSON.parse(out)).toMatchObject({ shards: 50, workers: 20, text: expect.stringContaining('/50"') as string });
});

test("a worker of simulated runs gets one processor", async () => {
  const { out } = await project().jobs("swarm", "night.yaml", "--", "--on", "simulation");

  expect(out).toContain("--limit-cpu 1 ");
});

test("a simulated hunt with an option of real hunts is refused", async () => {
  expect(await project().jobs(..."swarm hunt -- --seed 1 --runs 9 --replication 3".split(" "))).toEqual({
    code: 254,
    out: "",
    err: expect.stringContaining("--replication works only in a hunt on real nodes") as string,
  });
});

test.each([
  ["kubernetes small.yaml", "a single node"],
  ["swarm hunt -- --seed 1 --runs 9 --workload scenario-3", "brings its own faults"],
])("minos jobs %s would lack its faults, and is refused with the message %j", async (line, reason) => {
  const small = "{ plan: { on: simulation, nodes: 1, replication: 1 }, matrix: { nemesis: [none, partition] } }";

  const { code, err } = await project({ "small.yaml": small }).jobs(...line.split(" "));

  expect([code, err]).toEqual([254, expect.stringContaining(reason)]);
});
