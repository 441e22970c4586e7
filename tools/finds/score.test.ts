// How the benchmark of finds scores a hunt. The finds are made up.
import { expect, test } from "vitest";
import { scoreOf, type ScoredFind } from "./score.js";

const bugs = [
  { name: "no-sync", sign: /power/, guilty: /power/ },
  { name: "ignores-error", sign: /EIO/, guilty: /EIO/ },
];

const findWith = (...steps: readonly string[]): ScoredFind => ({
  summary: "A write was lost.",
  steps,
  cause: null,
  confirmed: true,
});

test("a hunt is exact if each bug has a find of its own, also if one find has the signs of both", () => {
  const finds = [findWith("n1 loses power (EIO at sync log)."), findWith("n1 loses power.")];

  expect(scoreOf({ bugs }, finds).isExact).toBe(true);
});

test("two finds of one bug do not stand for two bugs", () => {
  const finds = [findWith("n1 loses power."), findWith("n2 loses power.")];

  expect(scoreOf({ bugs }, finds)).toMatchObject({ foundBugs: 1, isExact: false });
});

test("a further find spoils the hunt, unless it is a bug of the system itself", () => {
  const finds = [findWith("power"), findWith("EIO"), { ...findWith(), summary: "A lease ended early." }];

  expect(scoreOf({ bugs }, finds).isExact).toBe(false);
  expect(scoreOf({ bugs, ownBugs: /lease/ }, finds).isExact).toBe(true);
});

test("a find whose first step is innocent does not name the guilty fault", () => {
  expect(scoreOf({ bugs }, [findWith("Paused: n1.", "n1 loses power.")]).namingGuilty).toBe(0);
});
