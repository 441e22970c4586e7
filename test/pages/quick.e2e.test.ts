// Runs the commands of the pages that start no cluster. By day, it also runs the quick commands of all other pages.
import { expect, test } from "vitest";
import { notRun, pagesOf, promises } from "./commands.js";
import { testPages } from "./project.js";

testPages(pagesOf("quick"));

test.each(notRun)("a page still has the command %s, which %s", (pattern) => {
  expect(promises.some(({ command }) => pattern.test(command))).toBe(true);
});
