// Tests cleanup after Minos is killed. Another process boots a cluster and then dies.
// Other tests use the same engine, so a clean-up here either keeps all images or sees only one run.
import { spawn, type ChildProcess } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { currentOwner } from "../cluster/index.js";
import { packArchive } from "./archive.js";
import { connectEngine } from "./engine.js";
import { abandonedRuns, cleanDocker, leaseImages, newIdentity, removeCluster } from "./index.js";
import { imageLabelsOf, labelsOf, type Labels } from "./labels.js";
import { bootTiny } from "./testing/boot.js";
import { leftoversOf } from "./testing/leftovers.js";
import { describeWithDocker } from "./testing/require-docker.js";

const script = fileURLToPath(new URL("testing/orphan-maker.ts", import.meta.url));

/** A cluster whose owner is a process of its own. */
async function bootElsewhere(): Promise<{ readonly runId: string; readonly owner: ChildProcess }> {
  const runId = `orphan-${randomUUID().slice(0, 8)}`;
  const directory = mkdtempSync(join(tmpdir(), "minos-orphan-"));
  const owner = spawn(process.execPath, ["--import", "tsx", script, runId, directory], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  onTestFinished(async () => {
    await kill(owner);
    await cleanDocker({ keepImages: true });
    rmSync(directory, { recursive: true, force: true });
  });
  let said = "";
  for await (const chunk of owner.stdout ?? []) {
    said += String(chunk);
    if (said.includes("booted")) return { runId, owner };
  }
  throw new Error(`the other process ended without a cluster: ${said}`);
}

async function kill(owner: ChildProcess): Promise<void> {
  if (owner.exitCode !== null || owner.signalCode !== null) return;
  owner.kill("SIGKILL");
  await once(owner, "exit");
}

async function importImage(tag: string, labels: Labels): Promise<string> {
  const docker = connectEngine();
  const archive = await packArchive([{ path: "empty", content: Buffer.from(""), mode: 0o644 }]);
  const changes = Object.entries(labels).map(([name, value]) => `LABEL ${name}=${JSON.stringify(value)}`);
  const options = { repo: "minos.local/test", tag, changes: changes.join("\n") };
  const progress = await docker.importImage(archive as unknown as NodeJS.ReadableStream, options);
  await new Promise((resolve) => docker.modem.followProgress(progress, resolve));
  return `${options.repo}:${tag}`;
}

/** The real engine, whose lists show only one run. So a clean-up leaves other tests' things alone. */
function engineShowing(runId: string): ReturnType<typeof connectEngine> {
  const docker = connectEngine();
  const dial = docker.modem.dial.bind(docker.modem);
  docker.modem.dial = (request, done) => {
    const options = request.options as { readonly filters?: { readonly label: string[] } } | undefined;
    options?.filters?.label.push(`minos.run=${runId}`);
    dial(request, done);
  };
  return docker;
}

await describeWithDocker("cleaning up after dead runs", () => {
  test("after its owner was killed a run is removed whole, and a run whose owner lives is not touched", async () => {
    const { runId, owner } = await bootElsewhere();
    const living = await bootTiny();
    const before = await cleanDocker({ keepImages: true });
    expect(before.kept).toContain(`run ${runId}: its owner, process ${owner.pid}, is still running`);
    // Two nodes and Toxiproxy; a network for each and one that leads to the host; the lease on images.
    expect(await leftoversOf(runId)).toHaveLength(7);
    await kill(owner);
    // The containers of a dead run keep running until a cleanup.
    expect(await leftoversOf(runId)).toHaveLength(7);
    const report = await cleanDocker({ keepImages: true });
    expect(report.failed).toEqual([]);
    expect(report.removed).toContain(`run ${runId}: containers, networks and volumes`);
    expect(report.kept).toContain(`run ${living.runId}: its owner, process ${process.pid}, is still running`);
    expect(await leftoversOf(runId)).toEqual([]);
    expect(await leftoversOf(living.runId)).toHaveLength(7);
    for (const node of living.cluster.nodes)
      expect((await living.cluster.status(node, AbortSignal.timeout(5_000))).ready).toBe(true);
  });

  test("a dead run's volumes are removed; resources without an owner or without our labels stay", async () => {
    const docker = connectEngine();
    const runId = `volumes-${randomUUID().slice(0, 8)}`;
    const identity = { runId, owner: { ...currentOwner(), bootId: "an earlier boot" } };
    const make = async (what: string, Labels: Record<string, string>) => {
      const Name = `minos-${runId}-${what}`;
      await docker.createVolume({ Name, Labels });
      onTestFinished(async () => {
        await docker
          .getVolume(Name)
          .remove()
          .catch(() => undefined);
      });
      return `volume ${Name}`;
    };
    const dead = await make("dead", labelsOf({ ...identity, cluster: `${runId}-1` }, "node"));
    const ownerless = await make("ownerless", { "minos.run": runId, "minos.cluster": `${runId}-2` });
    const strange = await make("strange", { "com.example": "x" });
    expect([...(await leftoversOf(runId))].sort()).toEqual([dead, ownerless].sort());
    const report = await cleanDocker({ keepImages: true });
    expect(report.failed).toEqual([]);
    expect(report.kept).toContain(`run ${runId}: its labels name no owner`);
    expect(await leftoversOf(runId)).toEqual([ownerless]);
    expect((await docker.listVolumes()).Volumes.map(({ Name }) => `volume ${Name}`)).toContain(strange);
  });

  test("another user's images and runs stay, and so do our images while such a run lives", async () => {
    const runId = `users-${randomUUID().slice(0, 8)}`;
    const engine = engineShowing(runId);
    const dead = { ...currentOwner(), bootId: "an earlier boot" };
    const stranger = { "minos.user": "another" };
    const labels = imageLabelsOf({ runId, cluster: runId, owner: dead });
    const ours = await importImage(`${runId}-ours`, labels);
    const theirs = await importImage(`${runId}-theirs`, { ...labels, ...stranger });
    // A tag that a user gave to our image is the user's.
    await engine.getImage(ours).tag({ repo: runId, tag: "kept" });
    onTestFinished(async () => {
      await Promise.allSettled([ours, theirs, `${runId}:kept`].map((name) => engine.getImage(name).remove()));
    });
    const makeRun = async (what: string, owner: typeof dead, user: Labels) => {
      const cluster = `${runId}-${what}`;
      await engine.createVolume({ Name: cluster, Labels: { ...labelsOf({ runId, cluster, owner }, "node"), ...user } });
      const volume = engine.getVolume(cluster);
      onTestFinished(async () => {
        await volume.remove().catch(() => undefined);
      });
      return volume;
    };
    await makeRun("dead", dead, stranger);
    const living = await makeRun("living", currentOwner(), stranger);
    expect((await cleanDocker({ docker: engine })).removed).toEqual([]);
    await living.remove();
    expect((await cleanDocker({ docker: engine })).removed).toEqual([`image ${ours}`]);
    expect(await abandonedRuns(engine)).toEqual([]);
    await makeRun("ours", dead, {});
    expect(await abandonedRuns(engine)).toEqual([runId]);
  });

  test("an image without a container stays while a run has its lease", async () => {
    const runId = `lease-${randomUUID().slice(0, 8)}`;
    const docker = engineShowing(runId);
    const builder = { ...currentOwner(), bootId: "an earlier boot" };
    const image = await importImage(runId, imageLabelsOf({ runId, cluster: runId, owner: builder }));
    const identity = newIdentity(runId);
    await leaseImages(docker, identity);

    const during = await cleanDocker({ docker });
    await removeCluster(docker, identity.cluster);
    const after = await cleanDocker({ docker });

    expect(during).toMatchObject({
      removed: [],
      kept: expect.arrayContaining([`images: the run ${runId} may need them`]),
    });
    expect(after).toEqual({ removed: [`image ${image}`], kept: [], failed: [] });
  });

  test("an image is removed with its run, unless a container uses it", async () => {
    const cluster = `images-${randomUUID().slice(0, 8)}`;
    const docker = engineShowing(cluster);
    const owner = { ...currentOwner(), bootId: "an earlier boot" };
    const labels = imageLabelsOf({ runId: cluster, cluster, owner });
    const reference = await importImage(cluster, labels);
    // It has only its image's labels. They must not make it look like part of a run.
    const user = await docker.createContainer({ Image: reference, Cmd: ["/empty"] });
    const exists = async () =>
      (await docker.listImages()).some(({ RepoTags }) => RepoTags?.includes(reference) === true);
    try {
      const refused = await cleanDocker({ docker });
      expect(refused.failed).toEqual([]);
      expect(await exists()).toBe(true);
    } finally {
      await user.remove();
    }
    const report = await cleanDocker({ docker });
    expect(report.removed).toContain(`image ${reference}`);
    expect(await exists()).toBe(false);
  });
});
