// Gives the unchanged output of `minos jobs kubernetes` to a real Kubernetes, by the commands in its first lines.
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { chmod, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import type { Summary } from "../../campaign/index.js";
import { perform } from "../../cli/testing/perform.js";
import { findProgram, namesIn } from "../../cluster/index.js";
import { startKubernetes, whatKubernetesLacks, type Kubernetes } from "../kubernetes/testing/cluster.js";
import { describeUnless, describeWithDocker } from "../../docker/testing/require-docker.js";
import { outputOf, sudo } from "../../docker/testing/swarm.js";
import { buildMinosImage } from "../../tools/minos-image.js";
import { campaignOf, pageIn, pageOfOneMachine } from "./testing/job-page.js";
import { lenientRequirements, temporaryFolder } from "../../test/testing/minos.js";

/** It has no tag, and no registry has it. */
const image = `minos-with-etcd-${process.pid}`;
const namespace = `jobs-${process.pid}`;
let cluster: Kubernetes;
/** The folder behind the claim that all workers share. Every machine sees it, as it would see a network disk. */
let volume: string;

/** Runs a line of sh in which `kubectl` works in the namespace of this file. */
const sh = (line: string) => cluster.sh(`kubectl() { command kubectl --namespace ${namespace} "$@"; }\n${line}`);

/** Makes a namespace that enforces the Pod Security level `restricted`, and the volume for its claim. */
async function prepareNamespace(): Promise<void> {
  await sh(`kubectl create namespace ${namespace}`);
  await sh(`kubectl label namespace ${namespace} pod-security.kubernetes.io/enforce=restricted`);

  volume = await mkdtemp(join(cluster.folder, "shared-"));
  await chmod(volume, 0o777);
  const spec = {
    storageClassName: "standard",
    claimRef: { namespace, name: "minos-results" },
    capacity: { storage: "50Gi" },
    accessModes: ["ReadWriteMany"],
    hostPath: { path: volume },
  };
  const manifest = { apiVersion: "v1", kind: "PersistentVolume", metadata: { name: namespace }, spec };
  await sh(`echo '${JSON.stringify(manifest)}' | kubectl create -f -`);
}

/** Builds an image for a real system, as docs/hunt.md#campaigns describes it. */
async function buildImage(): Promise<void> {
  const base = `minos.local/kubernetes:${process.pid}`;
  const context = await mkdtemp(join(tmpdir(), "minos-image-"));
  await buildMinosImage(process.cwd(), base);
  try {
    copyFileSync(findProgram("etcd") ?? "etcd", join(context, "etcd"));
    writeFileSync(join(context, "Dockerfile"), `FROM ${base}\nCOPY etcd /usr/local/bin/\n`);
    await outputOf("docker", "build", "--tag", image, context);
  } finally {
    await outputOf("docker", "rmi", base);
    await rm(context, { recursive: true });
  }
}

interface JobStatus {
  readonly conditions?: readonly { readonly type: string }[];
  readonly failed?: number;
  readonly failedIndexes?: string;
}

/** Starts a Job with two shards, whose last step has the index 2. Without a campaign, it is a hunt. */
async function submit(name: string, campaign: string | null, workerArgs = "") {
  const cwd = temporaryFolder();
  const job = `minos-${name}`;
  if (campaign !== null) writeFileSync(join(cwd, `${name}.yaml`), campaign);
  const work = campaign === null ? "hunt" : `${name}.yaml`;
  const args = `jobs kubernetes ${work} --image ${image} --workers 2 --shards 2 --cpus 1 -- ${workerArgs}`;
  const { out: manifest, err } = await perform(args.trim().split(" "), cwd);
  writeFileSync(join(cwd, "job.yaml"), manifest);
  const commandTo = (purpose: string): string =>
    new RegExp(`^# +${purpose}: +(.*)`, "m").exec(manifest)?.[1] ?? expect.fail(`no manifest: ${err}`);
  await sh(commandTo("start").replace("THIS-FILE", join(cwd, "job.yaml")));
  onTestFinished(async () => {
    await sh(`kubectl delete job ${job}`);
  });
  const id = await sh(`kubectl get job ${job} -o jsonpath={.metadata.uid}`);
  const folder = join(volume, campaign === null ? "hunts" : `campaigns/${name}`, id);

  const ended = async () => {
    const status = async () => JSON.parse(await sh(`kubectl get job ${job} -o jsonpath={.status}`)) as JobStatus;
    const endOf = ({ conditions }: JobStatus) => conditions?.find(({ type }) => /^(Complete|Failed)$/.test(type))?.type;
    const logs = () => sh(`kubectl get pods; kubectl logs --prefix --tail 40 -l job-name=${job} 2>&1 || :`);
    await expect
      .poll(async () => endOf(await status()), { timeout: 240_000, interval: 1_000 })
      .toBeDefined()
      .catch(async () => expect.fail(`the Job does not end:\n${await logs()}`));
    const [last, said, verdict] = await Promise.all([status(), logs(), sh(commandTo("verdict"))]);
    expect(namesIn(folder), said).toContain("summary.json");
    const summary = JSON.parse(readFileSync(join(folder, "summary.json"), "utf8")) as Summary;
    return {
      end: endOf(last),
      failedPods: last.failed ?? 0,
      failedIndexes: last.failedIndexes,
      summary,
      verdict,
      said,
    };
  };
  return { cwd, folder, ended };
}

interface RecordLine {
  readonly started: readonly { readonly run: number }[];
  readonly ended: readonly { readonly run: number; readonly final: boolean }[];
}

/** The whole lines of all records in the folder of a job. Records count runs from 0. */
const recordsIn = (folder: string): readonly RecordLine[] =>
  namesIn(join(folder, "records"))
    .flatMap((name) =>
      readFileSync(join(folder, "records", name), "utf8")
        .split("\n")
        .slice(0, -1),
    )
    .map((line) => JSON.parse(line) as RecordLine);
const startsIn = (folder: string) => recordsIn(folder).flatMap(({ started }) => started.map(({ run }) => run));

/** A script for a worker's pod, which keeps a run until it ends. It exits when a client of that run has an answer. */
const untilLoad = `setInterval(() => {
  try {
    const histories = fs.readdirSync("/tmp", { recursive: true }).filter((path) => path.endsWith("history.jsonl"));
    if (histories.some((path) => /"type":"ok"/.test(fs.readFileSync("/tmp/" + path, "utf8")))) process.exit();
  } catch {} // The run changes its files meanwhile.
}, 200)`;

await describeWithDocker("minos jobs kubernetes", () => {
  describeUnless(whatKubernetesLacks(), "on a cluster with three machines", () => {
    beforeAll(async () => {
      await buildImage();
      try {
        cluster = await startKubernetes({ images: [image] });
      } finally {
        await outputOf("docker", "rmi", image);
      }
      await prepareNamespace();

      return async () => {
        await sh(`kubectl delete namespace/${namespace} persistentvolume/${namespace}`);
        await outputOf(...sudo, "rm", "-r", volume);
        await cluster.remove();
      };
    }, 600_000);

    test("a mutant fails only the last step, and gives the page of one machine", async () => {
      const job = await submit("night", campaignOf("1", "1..2"));
      const { said, verdict, ...result } = await job.ended();
      expect(result, said).toMatchObject({ end: "Failed", failedPods: 1, failedIndexes: "2" });
      expect(verdict).toContain("stale read");
      expect(pageIn(volume)).toBe(await pageOfOneMachine(job.cwd));
    });

    test("a hunt in etcd is valid", async () => {
      const small = "--nodes 3 --workload register --rate 50 --concurrency 6 --keys 2 --time-limit 20s";
      // Debian's etcd has a published stale read after a pause of its leader (issue 20418), which other faults would find.
      const job = await submit("hunt", null, `--system etcd --nemesis restarts --seed 1 --runs 2 ${small}`);
      const { said, ...result } = await job.ended();
      expect(result, said).toMatchObject({ end: "Complete", failedPods: 0, summary: { runs: 2, not_run: 0 } });
    });

    test("after a worker is evicted in the middle of a run, the result has every run exactly once", async () => {
      const load = { time_limit_ms: "5s", rate_per_s: 20, operation_timeout_ms: "3s" };
      const plan = { on: "local", nodes: 3, keys: 1, nemesis: "none", requirements: lenientRequirements, ...load };
      const job = await submit("evicted", JSON.stringify({ name: "evicted", plan, matrix: { seed: "1..3" } }));
      // The first worker has the runs 0 and 2. It must keep the first, and make the second again.
      await expect.poll(() => startsIn(job.folder), { timeout: 180_000 }).toContain(2);
      const first = "job-name=minos-evicted,batch.kubernetes.io/job-completion-index=0";
      const name = await sh(`kubectl get pods -l ${first} -o jsonpath={.items[0].metadata.name}`);
      await sh(`kubectl exec ${name} -- node -e '${untilLoad}'`);
      const eviction = JSON.stringify({ apiVersion: "policy/v1", kind: "Eviction", metadata: { name } });
      await sh(`echo '${eviction}' | kubectl create --raw /api/v1/namespaces/${namespace}/pods/${name}/eviction -f -`);

      const { said, summary, verdict, ...result } = await job.ended();
      // An eviction uses up no retry.
      expect(result, said).toMatchObject({ end: "Complete", failedPods: 0 });
      expect(verdict).toContain("3 valid");
      expect(startsIn(job.folder).toSorted((one, other) => one - other)).toEqual([0, 1, 2, 2]);
      const finals = recordsIn(job.folder).flatMap(({ ended }) => ended.filter(({ final }) => final));
      expect(finals).toHaveLength(3);
      expect([summary.runs, summary.counts]).toEqual([3, { valid: 3 }]);
      expect(summary.results.map(({ seed }) => seed)).toEqual([1, 2, 3]);
    });
  });
});
