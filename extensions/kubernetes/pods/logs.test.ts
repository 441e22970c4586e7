// A log has each line once, or says that it has a gap. The tests play a kubelet that gives prepared answers.
import { readFileSync } from "node:fs";
import { Readable } from "node:stream";
import { setTimeout as elapse } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { StreamedLog } from "../../../cluster/index.js";
import { inVirtualTime } from "../../../test/testing/clock.js";
import { temporaryFolder } from "../../../test/testing/minos.js";
import { exited, podNamed, running, type PodParts } from "../testing/pods.js";
import { linesAbout, PodLogs } from "./logs.js";

const line = (number: number): string => `2030-01-01T00:00:00.00000000${number}Z line ${number}\n`;

/** Follows the container `first`, which lives until the answers are used up. */
async function follow(parts: PodParts, answers: (string | Error)[]) {
  const pod = podNamed("db", parts);
  const directory = temporaryFolder();
  const queries: string[] = [];
  const gaps: string[] = [];
  const onGap = (detail: string) => gaps.push(detail);

  async function stream(path: string) {
    queries.push(decodeURIComponent(path));
    const answer = answers.shift() ?? new Error("not found");
    if (answer instanceof Error) throw answer;
    return Readable.from([answer], { objectMode: false }) as never;
  }

  const isAlive = async () => answers.length > 0;
  const logs = new PodLogs({ api: { stream }, directory, latestOf: () => pod, isAlive, onProblem: onGap, onGap });
  const into = new StreamedLog(`${directory}/node.txt`, onGap);
  onTestFinished(() => logs.close());

  await inVirtualTime(Promise.all([logs.follow(pod, "first", { into }), elapse(5_000)]));
  logs.reportGaps();
  into.close();
  return { text: readFileSync(into.path, "utf8"), queries, gaps };
}

test("a stream that ends or fails while its container runs is resumed without duplicates", async () => {
  const answers = [line(1) + line(2), new Error("no route"), line(1) + line(2) + line(3)];

  const { text, queries, gaps } = await follow({ main: running("first") }, answers);

  expect(text).toBe("line 1\nline 2\nline 3\n");
  expect(queries.at(-1)).toContain("sinceTime=2030-01-01T00:00:00Z");
  expect(gaps).toEqual([]);
});

test("a dead container is not asked for while its status is stale, and the gap is told", async () => {
  const { queries, gaps } = await follow({ main: running("first") }, [line(1), new Error("no route")]);

  expect(queries).toHaveLength(2);
  expect(gaps).toEqual(["the log of db has a gap, which may hide a crash: no route"]);
});

test("a container that has a successor is read as the previous one", async () => {
  const main = { ...running("second"), lastState: exited("first", 2).state };

  const { text, queries } = await follow({ main }, [line(1)]);

  expect(text).toBe("line 1\n");
  expect(queries).toEqual([expect.stringContaining("previous=true")]);
});

test("the excuse of a kubelet is not taken for an empty log", async () => {
  const { gaps } = await follow({ main: exited("first", 2) }, ["unable to retrieve container logs for first"]);

  expect(gaps).toHaveLength(1);
});

test("of a shared operator, only panics and the lines about the run are kept", () => {
  const panic = [
    "panic: boom",
    "[signal SIGSEGV: code=0x1]",
    "",
    "goroutine 1 [running]:",
    "main.main()",
    "\t/main.go:3",
  ];
  const own = '{"namespace":"minos-1"}';
  const foreign = '{"namespace":"shop"}';

  expect([foreign, own, ...panic, foreign].filter(linesAbout("minos-1"))).toEqual([own, ...panic]);
});
