// When the story of a lost id points to a backlog, in a made-up run whose wait ends after 40 s.
import { expect, test } from "vitest";
import { operation } from "../../../checker/testing/builders.js";
import { decodeReport, sentencesOf } from "../../../reports/index.js";
import type { TracedRequest } from "../requests/events.js";
import { call, laterId, request, sampleApplication } from "../testing/sample-application.js";

const doneIds = Array.from({ length: 30 }, (_, index) => laterId + 1 + index);
const earlierWork = doneIds.flatMap((id, index) => {
  const atMs = 3_000 + 100 * index;
  return [operation(0, "submit", id, null, atMs * 1e6, (atMs + 10) * 1e6, { process: 0 }), call(atMs + 20, id)];
});

const readsOf = (ids: readonly number[], fromMs: number) =>
  ids.map((id, index) => request(fromMs + index, "SELECT state FROM jobs", { ids: [id] }));

function storyWith(requests: readonly TracedRequest[]): string {
  const { story } = decodeReport(sampleApplication([...earlierWork, ...requests]));
  return story === null ? "" : sentencesOf(story).join(" ");
}

test("workers that still look at finished jobs when the wait ends are told as a backlog", () => {
  expect(storyWith(readsOf(doneIds, 39_000))).toContain("still worked on 30 ids that had already had an effect");
});

test.each<[claim: string, requests: readonly TracedRequest[]]>([
  ["repeated jobs that have ended long before are no backlog", readsOf(doneIds, 20_000)],
  ["one job that comes again and again is no backlog", readsOf(Array<number>(30).fill(laterId), 39_000)],
  ["a query that lists all jobs is no backlog", [request(39_000, "SELECT id FROM jobs", { ids: doneIds })]],
])("%s", (_, requests) => {
  expect(storyWith(requests)).not.toContain("backlog");
});
