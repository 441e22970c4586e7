// What `minos jobs` prints and refuses. The scripts run here against stubs;
// extensions/jobs/jobs.docker.nightly.test.ts and extensions/jobs/kubernetes.docker.nightly.test.ts run them on real clusters.
import { expect, test } from "vitest";
import { parse } from "yaml";
import { expandedByKubernetes, manifestOf } from "./testing/manifest.js";
import { night, project } from "./testing/project.js";
import type { Workflow } from "../../test/testing/run-action.js";
import "../../system/extension.js";

const odd = `./a b'"$(JOB_ID) $$ \${{ github.token }} {{.Node.ID}} \`x\` #: *\\.mjs`;
const oddHunt = ["--", "--seed", "1", "--runs", "9000", "--system", odd];
const stepsOf = (text: string, job: string) => (parse(text) as Workflow).jobs[job]?.steps ?? [];

test("the last index of Kubernetes merges, and no worker ends with the code of a verdict", async () => {
  const { jobs, run } = project();
  const { job, container, campaign } = manifestOf((await jobs("kubernetes", "night.yaml", "--workers", "20")).out);
  expect(campaign).toEqual({ "campaign.yaml": night });
  expect(job).toMatchObject({ completions: 201, parallelism: 20, activeDeadlineSeconds: 9 * 3600 });
  const pod = (index: number, code: number) =>
    run(container.args.join(), { JOB_COMPLETION_INDEX: `${index}`, JOB_ID: "u", CODES: `${code}` });
  expect(pod(0, 0).calls.join(" ").replaceAll(",", " ")).toBe(
    "campaign /campaign/campaign.yaml --job u --shard 1/200 --results /results --budget 8h --parallel 1",
  );
  expect(pod(199, 0).calls[0]).toContain("200/200");
  expect(pod(200, 0).calls).toEqual([
    ["merge", "/results/campaigns/night/u", "--keep-open", "--wait", "510m", "--repeat-starved"],
  ]);
  const codes = [0, 1, 2, 254, 255];
  expect(codes.map((code) => pod(200, code).status)).toEqual(codes);
  expect(codes.map((code) => pod(7, code).status)).toEqual([0, 75, 75, 254, 75]);
});

test.each([
  ...["minos", "own", "own:latest", "own:1.2", "team/own", "localhost/own"].map((image) => [image, "IfNotPresent"]),
  // Kubernetes' default then holds, so a node does not test an old `latest`.
  ...["ghcr.io/team/own", "registry:5000/own:latest"].map((image) => [image, undefined]),
])("only an image without a registry may come from the node: %s has the pull policy %s", async (image = "", policy) => {
  const { out } = await project().jobs(
    ..."kubernetes hunt --image".split(" "),
    image,
    ..."-- --seed 1 --runs 9".split(" "),
  );
  expect(manifestOf(out).container.imagePullPolicy).toBe(policy);
});

test("the slots of Swarm become all shards, whether it counts from 0 or from 1", async () => {
  const { jobs, run } = project();
  const { calls } = run((await jobs("swarm", "night.yaml", "--shards", "3")).out, {});
  const create = calls.find((call) => call[0] === "service" && call[1] === "create") ?? [];
  const worker = create.at(-1) ?? "";
  const shardOf = (SLOT: string) => run(worker, { SLOT, NODE_ID: "k2hf", JOB_ID: "j" }).calls[0]?.[5];
  expect(["k2hf", "1", "2", "0", "3"].map(shardOf)).toEqual(["1/3", "2/3", "3/3", "1/3", "1/3"]);
});

test("a worker of Swarm that cannot even read its arguments ends the merge", async () => {
  const { cwd, minos, jobs, run } = project();
  const { calls } = run((await jobs("swarm", "night.yaml")).out, {});
  const worker = calls.find((call) => call[0] === "service" && call[1] === "create")?.at(-1) ?? "";
  const start = (CODES: string) =>
    run(worker.replaceAll("/results", `${cwd}/results`), { SLOT: "1", JOB_ID: "j", CODES });
  const merge = async () => (await minos("merge", "results/campaigns/night/j")).err;
  expect([start("2").status, await merge()]).toEqual([2, expect.not.stringContaining("refused")]);
  expect([start("254").status, await merge()]).toEqual([
    254,
    expect.stringContaining("shard 2 could not join the job"),
  ]);
});

test("the script for Swarm ends with the verdict, and a failure of Docker is no violation", async () => {
  const { jobs, run } = project();
  const script = (await jobs("swarm", "night.yaml")).out;
  const ends = ["0 0 0 0 1 1", "0 0 0 1", "0 0 0 2", "0 0 1", "0 1", "1"].map((CODES) => run(script, { CODES }));
  expect(ends.map(({ status }) => status)).toEqual([0, 1, 2, 255, 255, 254]);
  for (const { calls } of ends.slice(0, -1))
    expect(calls.slice(-2).map((call) => call.slice(0, 2).join(" "))).toEqual(["service rm", "config rm"]);
});

test("a step of GitHub starts a worker again until its shard is closed, but not after wrong usage", async () => {
  const { jobs, run } = project();
  const script = stepsOf((await jobs("github", "night.yaml")).out, "shard").at(-2)?.run;
  const ends = ["2 255 0", "254", "2 2 2 2 2 2 2 0"].map((CODES) => run(`set -e\n${script}`, { CODES }));
  expect(ends.map(({ status, calls }) => [status, calls.length])).toEqual([
    [0, 3],
    [254, 1],
    [2, 7],
  ]);
});

test("no engine and no shell changes an argument of the user", async () => {
  const { jobs, run } = project();
  const { container } = manifestOf((await jobs("kubernetes", "hunt", "--image", "own", ...oddHunt)).out);
  const variables = { JOB_ID: "u", JOB_COMPLETION_INDEX: "0", SLOT: "1" };
  const script = (await jobs("swarm", "hunt", "--image", "own", ...oddHunt)).out;
  const step = stepsOf((await jobs("github", "hunt", ...oddHunt)).out, "shard").at(-2)?.run ?? "";
  expect(step).not.toContain("${{");
  const workers = [expandedByKubernetes(container.args.join(), variables), run(script, {}).calls[1]?.at(-1), step];
  for (const worker of workers) expect(run(worker ?? "", variables).calls[0]?.at(-1)).toBe(odd);
});

test.each([
  ["kubernetes night.yaml --workers 20", 200, 20],
  ["kubernetes night.yaml --workers 500", 1000, 500],
  ["github night.yaml --workers 100", 256, 100],
  ["swarm hunt --workers 20 -- --seed 1 --runs 1000000", 200, 20],
  ["swarm hunt --workers 20 -- --seed 1 --runs 5", 5, 5],
  ["swarm hunt --workers 20 -- --seed 1 --runs 1000 --on local --workload mixed --nodes 3", 50, 20],
])("%s makes %i shards for %i workers", async (args, shards, workers) => {
  const { out } = await project().jobs("--json", ...args.split(" "));
  expect(JSON.parse(out)).toMatchObject({ shards, workers, text: expect.stringContaining(`/${shards}"`) as string });
});

test("real nodes get two processors, and the campaign's budget is that of the job", async () => {
  const { jobs } = project({ "short.yaml": `${night}budget: { time: 90m }\n` });
  expect((await jobs("swarm", "short.yaml")).out).toMatch(/--budget 90m [^]*--limit-cpu 2 [^]*--wait 2h/);
});

test.each([
  ["kubernetes night.yaml -- --on docker", "no Docker engine"],
  ["swarm docker.yaml --image own", "no Docker engine"],
  ["swarm night.mjs", "lacks the module night.mjs"],
  ["swarm night.yaml -- --system ./mine.ts", "lacks the system ./mine.ts"],
  ["swarm night.yaml -- --system etcd", "lacks the system etcd"],
  ["swarm hunt -- --seed 1 --runs 9 --mutant bug.json", "lacks the patch"],
  ["swarm hunt -- --runs 9", "--seed 1"],
  ["swarm hunt -- --seed 4294967295 --runs 2", "the last seed"],
  ["swarm hunt -- --seed 1 --runs 9 --budgets 3", '"--budgets" is not an option of minos hunt'],
  ["swarm hunt -- --seed 1 --runs 9 --system etcd", "lacks the system etcd"],
  ["swarm hunt -- --seed 1 --runs 9 --on docker", "no Docker engine"],
  ["swarm hunt -- --seed 1 --runs 9 --mutant M999", "M999"],
  ["swarm night.yaml -- --nodes many", "--nodes"],
  ["swarm night.yaml -- --workload nothing", "unknown workload"],
  ["swarm night.yaml -- --mutant M14,M15", "cannot be combined with a campaign file"],
  ["swarm night.yaml -- --results=here", "use --volume"],
  ["swarm night.yaml --image own -- --system ./a\nb.ts", "line break"],
  ["swarm night.yaml --volume /a,readonly", "--volume"],
  ["kubernetes night.yaml --volume /mnt", "PersistentVolumeClaim"],
  ["kubernetes night.yaml --image $(x)", "--image"],
  ["kubernetes night.yaml --shards 1001", "1000 runs"],
  ["github night.yaml --shards 257", "at most 256"],
  ["github night.yaml --budget 6h", "6 hours"],
  ["github night.yaml --image own", "cannot be used with github"],
  ["nomad night.yaml", "kubernetes, swarm, github"],
])("%j is refused: %s", async (args, reason) => {
  const { jobs } = project({
    "docker.yaml": "matrix: { on: [local, docker] }",
    "night.mjs": "export default { matrix: { seed: 1 } };",
  });
  expect(await jobs(...args.split(" "))).toEqual({
    code: 254,
    out: "",
    err: expect.stringContaining(reason) as string,
  });
});

test.each(["missing.yaml", "--frobnicate"])("with --json, the refusal of %s is the one document", async (arg) => {
  const { code, out } = await project().jobs("swarm", arg, "--json");

  expect([code, JSON.parse(out)]).toMatchObject([254, { error: { code: "usage" } }]);
});

test("with --json, the help is the one document", async () => {
  const { code, out } = await project().jobs("--help", "--json");

  expect([code, JSON.parse(out)]).toMatchObject([0, { text: expect.stringContaining("--json") as string }]);
});
