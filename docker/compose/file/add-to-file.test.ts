import { expect, test } from "vitest";
import { parse } from "yaml";
import { withAdded } from "./add-to-file.js";

const found = "x-minos:\n  nodes:\n    - db # a database\nservices:\n  shop:\n    environment:\n      PAY_URL: minos\n";

test("a file that only takes a mount away gets the roles, and keeps its tag and its comments", () => {
  const own = "# mine\nservices:\n  collector:\n    volumes: !reset []\n    mode: 0440\n    tty: true\n    user:\n";

  const { text, isComplete } = withAdded(own, found);

  expect(isComplete).toBe(true);
  expect(text).toBe(
    `${own}  shop:\n    environment:\n      PAY_URL: minos\nx-minos:\n  nodes:\n    - db # a database\n`,
  );
});

test.each(["", "# only a comment", "x-minos:", "{ x-minos: {} }", "services: { shop: {} }"])("%j gets all", (own) => {
  expect(parse(withAdded(own, found).text)).toEqual(parse(found));
});

test("a value of the user wins, and the caller learns of that", () => {
  const { text, isComplete } = withAdded("services: { shop: { environment: [A=1] } }", found);

  expect(isComplete).toBe(false);
  expect(parse(text)).toEqual({ services: { shop: { environment: ["A=1"] } }, "x-minos": { nodes: ["db"] } });
});
