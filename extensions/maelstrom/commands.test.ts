// The commands of Maelstrom's tutorial and of the Gossip Glomers challenges give plans, with Maelstrom's faults.
import { Command } from "commander";
import { expect, test } from "vitest";
import { optionsFrom } from "../../cli/run-options.js";
import { declareCommand } from "./command.js";
import { prepareRun } from "../../plan/index.js";
import { exitCodes, type Plan } from "../../run/index.js";
import { flatFaultsOf } from "../../test/testing/schedules.js";
import { expectOneDocument } from "../../cli/testing/one-document.js";

/** The plan of the command's first test. Nothing runs. */
async function planOf(args: string, start = "test --bin"): Promise<Plan> {
  const minos = new Command().exitOverride().configureOutput({ outputError: () => undefined });
  const plans = [] as Plan[];
  declareCommand(minos, async (flags, workloadOptions) => {
    const file = { options: {}, faults: null, requirements: {}, workloadOptions };
    plans.push((await prepareRun({ flags: optionsFrom(flags), file }, { toxiproxy: null, baseImage: null })).plan);
    return exitCodes.unknown;
  });
  await minos.parseAsync(`${start} examples/maelstrom/node.js ${args}`.split(" "), { from: "user" });
  if (plans[0] === undefined) throw new Error("the command made no plan");
  return plans[0];
}

const challenge6 = "-w txn-rw-register --concurrency 2n --time-limit 20 --rate 1000 --availability total";

test.each([
  "-w echo --nodes n1 --time-limit 10 --log-stderr",
  "-w unique-ids --time-limit 30 --rate 1000 --node-count 3 --availability total --nemesis partition",
  "-w broadcast --time-limit 20 --rate 100 --node-count 25 --topology grid --latency 100 --latency-dist exponential",
  "-w broadcast --time-limit 20 --topology tree4 --nemesis partition",
  "-w g-set --time-limit 30 --rate 10 --nemesis partition",
  "-w g-counter --node-count 3 --rate 100 --time-limit 20 --nemesis partition",
  "-w pn-counter --time-limit 1 --nemesis partition",
  "-w kafka --node-count 1 --concurrency 2n --time-limit 20 --rate 1000 --max-writes-per-key 10000000",
  "-w lin-kv --time-limit 10 --node-count 3 --concurrency 2n --rate 0 --log-stderr",
  "-w lin-kv --time-limit 60 --node-count 3 --concurrency 10n --nemesis partition --nemesis-interval 3 --test-count 5",
  "-w lin-kv --time-limit 2 --node-count 2 --nemesis partition --nemesis-interval 0.1",
  "-w txn-list-append --time-limit 10 --node-count 2 --consistency-models serializable --max-writes-per-key 10000000",
  `${challenge6} --node-count 1 --consistency-models read-uncommitted`,
  `${challenge6} --node-count 2 --consistency-models read-committed --nemesis partition`,
])("%s is accepted", async (args) => {
  expect((await planOf(args)).workload.name).toBe(args.split(" ")[1]);
});

test.each([
  ["monotonic-atomic-view", "monotonic-atomic-view"],
  ["read-committed,strong-serializable", "strict-serializable"],
])("--consistency-models %s asks for %s", async (models, level) => {
  expect((await planOf(`-w txn-rw-register --consistency-models ${models}`)).consistency).toBe(level);
});

test("Maelstrom's names of options give the same plan as those of Minos", async () => {
  const shared = "-w txn-list-append --seed 1";

  const translated = await planOf(`${shared} --node-count 2 --key-count 7 --consistency-models serializable`);

  expect(translated).toMatchObject({ nodes: 2, keys: 7, consistency: "serializable" });
  expect(await planOf(`${shared} --nodes 2 --keys 7 --consistency serializable`, "--program")).toEqual(translated);
});

test("only `minos maelstrom test` takes Maelstrom's names of options", async () => {
  await expect(planOf("-w echo --node-count 2", "--program")).rejects.toThrow("unknown option '--node-count'");
});

test.each(["--nodes 3", "--nodes a,b,c", "–-node-count 3"])("%s asks for three nodes", async (option) => {
  expect((await planOf(`-w echo ${option}`)).nodes).toBe(3);
});

test("Maelstrom's options for the network become settings of the plan", async () => {
  const network = "--latency 10 --latency-dist uniform --loss 0.02 --nemesis-interval 2 --availability total";

  const { settings } = await planOf(`-w echo ${network}`);

  expect(settings).toBe("latency-ms=10,latency-dist=uniform,loss=0.02,availability=1,fault-interval-ms=2000");
});

test("the arguments after -- go to the program", async () => {
  expect((await planOf("-w echo -- --node-count 2")).program).toBe("examples/maelstrom/node.js --node-count 2");
});

test("a list of levels is refused unless one level implies all others", async () => {
  await expect(planOf("-w txn-list-append --consistency-models serializable,causal")).rejects.toThrow("name one");
});

test.each([
  ["broadcast", "to", 20_000],
  ["lin-kv", "from", 0],
] as const)("%s: every seed has a partition of 10 s or more, %s %i ms", async (workload, end, atMs) => {
  for (let seed = 1; seed <= 8; seed += 1) {
    const { nemesis } = await planOf(`-w ${workload} --time-limit 20 --nemesis partition --seed ${seed}`);
    const faults = flatFaultsOf(nemesis);
    const long = faults
      .filter(({ for_ms }) => for_ms >= 10_000)
      .map(({ at_ms, for_ms }) => ({ from: at_ms, to: at_ms + for_ms }));
    expect([long.map((span) => span[end]), faults.length > 1]).toEqual([[atMs], true]);
  }
});

test.each([
  ["partition", []],
  ["partition,kill", ["kill"]],
])("a single node takes --nemesis %s, and its plan says what is left out", async (nemesis, kinds) => {
  const plan = await planOf(`-w unique-ids --node-count 1 --nemesis ${nemesis}`);
  expect([[...new Set(flatFaultsOf(plan.nemesis).map(({ kind }) => kind))], plan.settings]).toEqual([
    kinds,
    "link-faults-left-out=true",
  ]);
});

test("minos maelstrom --json: bad usage is its one document", async () => {
  await expectOneDocument("maelstrom", ["echo", "--program", "./missing"]);
});
