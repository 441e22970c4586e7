// Tests resuming a campaign after a kill, an interrupt and a Docker outage. It reaches the same
// summary and leaves nothing behind. Two merged shards also give the same result as one session.
import { appendFileSync, existsSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { leftoversOf } from "../docker/testing/leftovers.js";
import { describeWithDocker } from "../docker/testing/require-docker.js";
import {
  documentOf,
  isolateCleaning,
  minos,
  lenientRequirements,
  startMinos,
  temporaryFolder,
} from "./testing/minos.js";
import { summaryFields } from "./testing/summary-fields.js";

/** Applies to every campaign, interrupted or not. */
const fields = [...summaryFields, "directory"].toSorted();

interface Row {
  readonly run: number;
  readonly title: string;
  readonly exit_code: number;
  readonly attempts: number;
}

function campaignIn(cwd: string, on: string, seeds: string): void {
  const plan = `plan: { on: ${on}, time_limit_ms: 3s, nodes: 3, rate_per_s: 40, operation_timeout_ms: 5s, requirements: ${JSON.stringify(lenientRequirements)} }`;
  writeFileSync(
    join(cwd, "c.yaml"),
    `name: small\n${plan}\nmatrix: { workload: [register], nemesis: [none], seed: ${seeds} }\n`,
  );
}

const rowsOf = (document: Readonly<Record<string, unknown>>) => document["results"] as readonly Row[];
/** The results that do not depend on how often a run was repeated. */
const plain = (document: Readonly<Record<string, unknown>>) =>
  rowsOf(document).map(({ run, title, exit_code: code }) => ({ run, title, code }));

test("a campaign resumes to the same result after a kill and an interrupt", async () => {
  isolateCleaning();
  const cwd = temporaryFolder();
  campaignIn(cwd, "local", "1..2");
  const killed = startMinos(["campaign", "c.yaml", "--parallel", "1", "--events", "events.ndjson"], { cwd });
  const types = (): readonly string[] => {
    const lines = readFileSync(join(cwd, "events.ndjson"), "utf8").trimEnd().split("\n");
    return lines.map((line) => (JSON.parse(line) as { type: string }).type);
  };
  const untilThen = ["campaign-started", "run-started", "run-ended", "run-started"];
  await vi.waitFor(() => expect(types()).toEqual(untilThen), { timeout: 60_000 });
  killed.child.kill("SIGKILL");
  await killed.ended;
  const stopped = startMinos(["campaign", "--resume", "latest", "--json"], { cwd });
  await stopped.errMatches(/run 2 was under way: it is made again/);
  stopped.child.kill("SIGINT");
  const interrupted = await stopped.ended;
  expect(interrupted.code, interrupted.err).toBe(2);
  expect(documentOf(interrupted)).toMatchObject({ valid: "unknown", stopped: "interrupted" });
  const resumed = await minos(["campaign", "--resume", "latest", "--json"], { cwd });
  const document = documentOf(resumed);
  expect(resumed.code, resumed.err).toBe(0);
  expect(document).toMatchObject({ valid: true, runs: 2, not_run: 0, counts: { valid: 2 }, stopped: null });
  const [first, second] = rowsOf(document);
  expect(first).toMatchObject({ run: 1, attempts: 1 });
  expect(second?.attempts).toBeGreaterThanOrEqual(2);
  expect(Object.keys(document).toSorted()).toEqual(fields);
  expect(plain(document)).toEqual([1, 2].map((run) => ({ run, title: `register none seed ${run}`, code: 0 })));
  expect(types()).toEqual(untilThen);
  const left = documentOf(await minos(["clean", "--json"], { cwd }));
  expect(left["failed"]).toEqual([]);
});

test.each([
  ["campaign", "--on simulation --nodes 3 --nemesis none --keys 1 --rate 100 --seed 1..2 --parallel 1", 2],
  ["hunt", "--seed 1 --runs 20 --rate 20 --parallel 1 --budget 1h", 20],
])("a killed %s resumes after its last whole line", async (kind, args, runs) => {
  isolateCleaning();
  const cwd = temporaryFolder();
  const records = join(cwd, "results", `${kind}s`, "latest", "records");
  const record = (): string => join(records, readdirSync(records)[0] ?? "");
  const { child, ended } = startMinos([kind, "--time-limit", "2s", ...args.split(" ")], { cwd });
  await expect
    .poll(() => readFileSync(record(), "utf8"), { timeout: 60_000, interval: 10 })
    .toMatch(/"(ended|valid)":\[[^\]]/);
  child.kill("SIGKILL");
  await ended;
  appendFileSync(record(), '{"ended":[{"run":1,"fin');
  const resumed = await minos([kind, "--resume", "latest", "--json"], { cwd });
  expect(resumed.err).toMatch(/[1-9]\d* ended before/);
  expect([resumed.code, documentOf(resumed)]).toMatchObject([0, { valid: true, runs, not_run: 0 }]);
});

test("standard output contains only events, and they name each run", async () => {
  const cwd = temporaryFolder();
  campaignIn(cwd, "simulation", "1..2");
  const ended = await minos(["campaign", "c.yaml", "--events", "-"], { cwd });
  expect(ended.code, ended.err).toBe(0);
  const events = ended.out.trimEnd().split("\n");
  const parsed = events.map((line) => JSON.parse(line) as { type: string; run?: number; valid?: boolean });
  expect([parsed[0]?.type, parsed.at(-1)?.type]).toEqual(["campaign-started", "campaign-ended"]);
  const runs = parsed.filter(({ type }) => type === "run-ended");
  expect(new Map(runs.map(({ run, valid }) => [run, valid]))).toEqual(new Map([1, 2].map((run) => [run, true])));
  expect(ended.err).toContain("2 runs: 2 valid");
});

test("two shards, merged, have the verdicts of one session", async () => {
  const cwd = temporaryFolder();
  campaignIn(cwd, "simulation", "1..2");
  const whole = await minos(["campaign", "c.yaml", "--json"], { cwd });
  expect(Object.keys(documentOf(whole)).toSorted()).toEqual(fields);
  const folders: string[] = [];
  for (const shard of ["1/2", "2/2"]) {
    const ended = await minos(["campaign", "c.yaml", "--shard", shard, "--json"], { cwd });
    expect(ended.code, ended.err).toBe(0);
    folders.push(String(documentOf(ended)["directory"]));
  }
  const merged = await minos(["merge", ...folders, "--out", "merged", "--json"], { cwd });
  expect(merged.code, merged.err).toBe(0);
  expect(plain(documentOf(merged))).toEqual(plain(documentOf(whole)));
  expect(JSON.parse(readFileSync(join(cwd, "merged/summary.json"), "utf8"))).toEqual(documentOf(merged));
  const alone = await minos(["merge", folders[0] ?? "", "--json"], { cwd });
  expect([alone.code, documentOf(alone)["missing_shards"]]).toEqual([2, [2]]);
});

interface EngineSocket {
  /** The value for DOCKER_HOST. */
  readonly address: string;
  open(): Promise<void>;
  /** Simulates a stopped engine: open connections close, and new ones fail. */
  close(): void;
}

/** Proxies the Docker engine through a private socket, because other tests need the real one. */
function engineSocket(path: string): EngineSocket {
  const { pathname, hostname, port } = new URL(process.env["DOCKER_HOST"] ?? "unix:///var/run/docker.sock");
  const sockets = new Set<Socket>();
  const server = createServer({ allowHalfOpen: true }, (client) => {
    const engine = connect({
      ...(hostname === "" ? { path: pathname } : { host: hostname, port: Number(port) }),
      allowHalfOpen: true,
    });
    for (const [from, to] of [
      [client, engine],
      [engine, client],
    ] as const) {
      sockets.add(from);
      from.on("error", () => to.destroy()).on("close", () => sockets.delete(from));
      from.pipe(to);
    }
  });
  const close = (): void => {
    server.close();
    for (const socket of sockets) socket.destroy();
  };
  onTestFinished(close);
  return { address: `unix://${path}`, open: () => new Promise((done) => server.listen(path, done)), close };
}

await describeWithDocker("docker", () => {
  test("a campaign that loses the engine during a run can be resumed when the engine returns", async () => {
    const cwd = temporaryFolder();
    campaignIn(cwd, "docker", "1");
    const engine = engineSocket(join(cwd, "engine.sock"));
    await engine.open();
    const environment = { DOCKER_HOST: engine.address };
    const begun = startMinos(["campaign", "c.yaml", "--parallel", "1", "--json"], { cwd, environment });
    const runs = join(cwd, "results/campaigns/latest/run-0001");
    const operations = (): number => {
      const [run = ""] = existsSync(runs) ? readdirSync(runs) : [];
      const history = join(runs, run, "history.jsonl");
      return existsSync(history) ? readFileSync(history, "utf8").split("\n").length : 0;
    };
    await vi.waitFor(() => expect(operations()).toBeGreaterThan(30), { timeout: 180_000 });
    const history = readFileSync(join(runs, readdirSync(runs)[0] ?? "", "history.jsonl"), "utf8");
    const { run: runId } = JSON.parse(history.slice(0, history.indexOf("\n"))) as { readonly run: string };
    expect(await leftoversOf(runId)).not.toEqual([]);

    engine.close();
    const ended = await begun.ended;
    expect(documentOf(ended), ended.err).toMatchObject({ valid: "unknown" });
    await engine.open();
    const resumed = await minos(["campaign", "--resume", "latest", "--json"], { cwd, environment });
    expect(resumed.code, resumed.err).toBe(0);
    const document = documentOf(resumed);
    expect(document).toMatchObject({ valid: true, runs: 1, not_run: 0, counts: { valid: 1 }, stopped: null });
    expect(rowsOf(document)).toMatchObject([{ run: 1, attempts: 2 }]);
    expect(Object.keys(document).toSorted()).toEqual(fields);
    expect(await leftoversOf(runId)).toEqual([]);
  });
});
