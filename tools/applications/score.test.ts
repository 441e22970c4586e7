import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { readApplications } from "./flaws.js";
import { flawsShownBy, scoreOf } from "./score.js";

const flaws = [
  { name: "trusts-insert", symptom: "lost", guilty: [{ service: "api", request: /INSERT/ }] },
  { name: "gives-up", symptom: "lost", guilty: [{ service: "worker", request: /POST \/mails/ }] },
  { name: "renews-key", symptom: "duplicate", guilty: [{ service: "worker", request: /POST \/mails/ }] },
] satisfies Parameters<typeof scoreOf>[1];

const insert = { caller: "api", kind: "INSERT INTO orders" };
const mail = { caller: "worker", kind: "POST /mails" };
const loss = (...window: readonly { caller?: string; kind: string }[]) => ({ classes: ["lost effect"], window });

test("a find shows a flaw only with its symptom, its service and its request", () => {
  expect(flawsShownBy(loss(mail), flaws)).toEqual(["gives-up"]);
  expect(flawsShownBy({ classes: ["duplicate effect"], window: [mail] }, flaws)).toEqual(["renews-key"]);
  expect(flawsShownBy(loss({ ...insert, caller: "worker" }), flaws)).toEqual([]);
  expect(flawsShownBy(loss({ ...insert, kind: "COMMIT" }), flaws)).toEqual([]);
});

test("a step without a caller is compared by its request alone", () => {
  expect(flawsShownBy(loss({ kind: "at INSERT INTO orders" }), flaws)).toEqual(["trusts-insert"]);
});

test("the score has the missed flaws, and the finds that show no flaw or several", () => {
  expect(scoreOf([loss(insert, mail), loss(insert), loss()], flaws)).toEqual({
    missed: ["renews-key"],
    findsWithoutFlaw: 1,
    findsWithSeveralFlaws: 1,
  });
});

test.for(readApplications())("the code and the services of $name have what its flaws name", ({ folder, flaws }) => {
  const read = (file: string): string => readFileSync(join(folder, file), "utf8");
  const sources = globSync("app/**/*.*", { cwd: folder, exclude: ["**/node_modules", "**/packages"] });
  const code = sources.map(read).join("\n");
  const { services } = parse(read("compose.yaml")) as { readonly services: object };

  for (const { name, guilty, other_fix: otherFix = name } of flaws) {
    expect([name, otherFix].filter((word) => !code.includes(word))).toEqual([]);
    for (const { service } of guilty) expect(services).toHaveProperty([service]);
  }
});
