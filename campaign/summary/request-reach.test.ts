// What a hunt says about the requests between services.
import { expect, test } from "vitest";
import { countTransitions } from "../../nemesis/index.js";
import type { Reached, ReachedRequest } from "../../run/index.js";
import { requestsOf } from "./request-reach.js";
import { requestLines } from "../views/request-text.js";
import { plainLine } from "../views/summary-line.js";

const commit: ReachedRequest = {
  link: "api>db",
  kind: "COMMIT",
  hit: ["answer-lost"],
  not_hit: ["caller-killed"],
  retry_hits: 1,
};
const killedAtCommit: ReachedRequest = { ...commit, hit: commit.not_hit, not_hit: commit.hit };

const runWith = (request: ReachedRequest, judged = true): Reached => ({
  trials: [],
  workloads: [{ name: "effects", judged }],
  transitions: countTransitions([]),
  requests: [request],
});

test("the hits of several runs add up, and a kind without any is listed", () => {
  const rollback = { ...commit, kind: "ROLLBACK", hit: [], retry_hits: 0 };

  expect(
    requestLines(requestsOf([runWith(commit), runWith(killedAtCommit), runWith(rollback)])).map(plainLine),
  ).toEqual([
    "requests 1 of 2 kinds of requests between services were hit in every way, and 2 breaks hit a retry",
    "         never hit: api>db: ROLLBACK",
  ]);
});

test("a hit in a run without a verdict does not count", () => {
  expect(requestsOf([runWith(commit), runWith(killedAtCommit, false)])).toEqual([commit]);
});

test("an encrypted link is named, and never counts as fully hit", () => {
  const lines = requestLines([{ ...commit, kind: "encrypted request 1", unreadable: "encrypted", not_hit: [] }]);

  expect(lines.map(plainLine)).toEqual([
    "requests Minos could read no request between services",
    expect.stringContaining("api>db is encrypted"),
  ]);
});
