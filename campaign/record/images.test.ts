import { expect, test } from "vitest";
import { huntWork, newRecord, newResultsFolder, reopened, resultOf } from "../testing/records.js";
import { performSession } from "../course/session.js";
import { summaryOfFolders } from "../summary/summary.js";

const validWith = (id: string) => resultOf(0, { images: { "shop:latest": id } });

/** Resumes a hunt whose first run has had the image "first", on a machine where that name leads to `id`. */
function resumeWith(id: string | null) {
  const first = newRecord(newResultsFolder(), huntWork(1));
  first.ended(0, validWith("first"), true);

  const code = { id: "a", hasChanged: () => false, imageIdOf: async () => id };
  const runner = { requestOf: () => null, isFinal: () => true };
  const session = { record: reopened(first), runner, code, workers: 1, untilMs: Infinity };
  return performSession(session, { signal: new AbortController().signal });
}

test("a hunt is not resumed with another image, even if it has no run left to make", async () => {
  await expect(resumeWith("second")).rejects.toThrow("the image shop:latest has changed");
});

test.for([
  ["the same image", "first"],
  ["an image that is not pulled yet", null],
] as const)("a hunt is resumed with %s", async ([, id]) => {
  await expect(resumeWith(id)).resolves.toBeNull();
});

test.for([
  ["the same image is valid", "first", true],
  ["different images is unknown", "second", "unknown"],
] as const)("a job whose workers have had %s", ([, otherId, valid]) => {
  const results = newResultsFolder();
  const one = newRecord(results, huntWork(2), { index: 1, of: 2 }, "job");
  const other = newRecord(results, huntWork(2), { index: 2, of: 2 }, "job");

  one.ended(0, validWith("first"), true);
  other.ended(1, validWith(otherId), true);

  expect(summaryOfFolders([one.folder]).valid).toBe(valid);
});
