// A counterexample of transactions in the picture of a run, and in a bug report.
import { expect, test } from "vitest";
import { issueParagraphs } from "../../reports/issue.js";
import { drawPicture } from "../../reports/picture/picture.js";
import { elementsOf, textIn } from "../../reports/testing/svg.js";
import { ring, sampleTransactions } from "./testing/sample-transactions.js";

test("an anomaly of transactions is drawn with its steps, its reasons and the levels, all escaped", () => {
  const { svg } = drawPicture(sampleTransactions(ring(2, "a<script>")));
  expect(elementsOf(svg)).not.toContain("script");
  for (const part of [
    "Violation: write skew",
    "append 2 to key &quot;a&lt;script&gt;1&quot;",
    "A before B before A",
    "client 1 appended 2",
    "Levels that hold",
  ])
    expect(textIn(svg)).toContain(part);
});

test("transactions come with the reason for each edge of their cycle", () => {
  const text = issueParagraphs(sampleTransactions(ring(2))).join("\n");
  expect(text).toMatch(/^\| A \|.*\n\| B \|/m);
  expect(text).toMatch(/^- A comes before B: .*\n- B comes before A: /m);
});
