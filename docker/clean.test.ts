// Shows that cleaning up removes no image that a living run may need. Runs share images, so the process that built an
// image may be long dead while another run is about to create a container from it.
import { expect, test, vi } from "vitest";
import { currentOwner } from "../cluster/index.js";
import { inVirtualTime } from "../test/testing/clock.js";
import { cleanDocker } from "./clean.js";
import { leaseImages } from "./image-lease.js";
import { cachedImageLabels, imageLabelsOf, label, labelsOf, newIdentity } from "./labels.js";
import { removeCluster, removeNetworks } from "./remove.js";
import { FakeEngine } from "./testing/fake-engine.js";

const deadOwner = { ...currentOwner(), bootId: "an earlier boot" };
const hiddenOwner = { ...currentOwner(), bootId: "another boot", place: "0badcafe_4026531836_0000" };
const tags = ["minos.local/node:1", "minos.local/compose:2"] as const;

/** An engine with an image of a dead process, and one that Compose has built. */
function engineWithImages(): FakeEngine {
  const engine = new FakeEngine();
  engine.images.set(tags[0], imageLabelsOf({ runId: "builder", cluster: "c0", owner: deadOwner }));
  engine.images.set(tags[1], cachedImageLabels());
  return engine;
}

const runOf = (owner: typeof deadOwner) => labelsOf({ runId: "r1", cluster: "c1", owner }, "volume");
const imagesOf = (engine: FakeEngine): readonly string[] => [...engine.images.keys()];

test.each([
  ["a run of this user lives", runOf(currentOwner())],
  ["a run of another user lives", { ...runOf(currentOwner()), [label.user]: "another" }],
  ["a run of another machine or container may live", runOf(hiddenOwner)],
  ["a run names no owner", { [label.run]: "r1", [label.cluster]: "c1" }],
])("all images stay while %s, although it has no container", async (_, labels) => {
  const engine = engineWithImages();
  engine.addVolume("data", labels);

  const { removed, kept } = await cleanDocker({ docker: engine.docker });

  expect(removed).toEqual([]);
  expect(imagesOf(engine)).toEqual(tags);
  expect(kept).toContain("images: the run r1 may need them");
});

test.each([
  ["its owner is dead", deadOwner, []],
  ["the user says that it has ended", hiddenOwner, ["r1"]],
])("a run is removed, and the images after it, if %s", async (_, owner, ended) => {
  const engine = engineWithImages();
  await leaseImages(engine.docker, { runId: "r1", cluster: "c1", owner });

  const { kept, failed } = await cleanDocker({ docker: engine.docker, ended });

  expect({ kept, failed }).toEqual({ kept: [], failed: [] });
  expect(imagesOf(engine)).toEqual([]);
  expect([...engine.volumes.keys()]).toEqual([]);
});

test("with keepImages, a dead run is removed and its images stay", async () => {
  const engine = engineWithImages();
  engine.addVolume("data", runOf(deadOwner));

  const { removed } = await cleanDocker({ docker: engine.docker, keepImages: true });

  expect(removed).toEqual(["run r1: containers, networks and volumes"]);
  expect(imagesOf(engine)).toEqual(tags);
});

test("a lease keeps the images from before the run's first container until its teardown", async () => {
  const engine = engineWithImages();
  const identity = newIdentity("r1");
  await leaseImages(engine.docker, identity);
  // A run whose addresses are taken removes its networks, and tries other addresses.
  await removeNetworks(engine.docker, identity.cluster);

  await cleanDocker({ docker: engine.docker });
  expect(imagesOf(engine)).toEqual(tags);

  await removeCluster(engine.docker, identity.cluster);
  await cleanDocker({ docker: engine.docker });
  expect(imagesOf(engine)).toEqual([]);
});

test("a run that begins during a removal waits for it, and no image that the run then finds is removed", async () => {
  const engine = engineWithImages();
  const lookups: Promise<readonly string[]>[] = [];
  engine.beforeImageRemoval = async () => {
    lookups.push(leaseImages(engine.docker, newIdentity("r1")).then(() => imagesOf(engine)));
    await new Promise((resolve) => setTimeout(resolve, 1_000));
  };

  const { removed } = await inVirtualTime(cleanDocker({ docker: engine.docker }));

  expect(removed).toEqual([`image ${tags[0]}`]);
  expect(await inVirtualTime(Promise.all(lookups))).toEqual([[tags[1]]]);
  expect(imagesOf(engine)).toEqual([tags[1]]);
});

test("the old announcement of a clean-up that was killed holds up neither a run nor another clean-up", async () => {
  const engine = engineWithImages();
  engine.addVolume("removal", labelsOf({ runId: "clean", cluster: "c2", owner: hiddenOwner }, "image-removal"));
  vi.advanceTimersByTime(60_000);

  await cleanDocker({ docker: engine.docker });
  expect(imagesOf(engine)).toEqual([]);

  // The clock stands still, so this would hang if the run waited.
  await leaseImages(engine.docker, newIdentity("r1"));
});

test("a dead run that has drawn the cluster id of a living run does not take that run's objects with it", async () => {
  const engine = new FakeEngine();
  engine.addVolume("dead-1", runOf(deadOwner));
  engine.addVolume("living", runOf(currentOwner()));
  engine.addVolume("dead-2", runOf(deadOwner));

  await cleanDocker({ docker: engine.docker });

  expect(engine.volumes.has("living")).toBe(true);
});
