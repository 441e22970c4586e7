// Hunts with each template of `minos init`, in each language: once in a correct server, and once in one with a bug.
import { expect, test } from "vitest";
import { languageNames, subjectNames } from "../../docker/compose/commands/init-questions.js";
import { minos, temporaryFolder } from "../testing/minos.js";
import { filledIn } from "./templates.js";

/** The length of a hunt for each subject, and how the planted bug shows. */
const hunts: Readonly<Record<string, { readonly timeLimit: string; readonly symptom: RegExp }>> = {
  store: { timeLimit: "10s", symptom: /stale read|lost write/ },
  effects: { timeLimit: "10s", symptom: /duplicate effect/ },
  election: { timeLimit: "24s", symptom: /two leaders/ },
  rule: { timeLimit: "10s", symptom: /sold twice/ },
};

const templates = subjectNames.flatMap((subject) => languageNames.map((language) => [subject, language] as const));

test.each(templates)("the template %s in %s passes a correct server, and finds a bug", async (subject, language) => {
  const { project, client } = await filledIn(subject, language);
  const { timeLimit, symptom } = hunts[subject] ?? expect.unreachable("each subject needs a hunt");
  const options = "--system ./system.mjs --set app=template_server --on local --nodes 1 --seed 1 --runs 1".split(" ");
  const args = ["hunt", "--client", client, "--time-limit", timeLimit, ...options];

  const [correct, careless] = await Promise.all([project.minos(args), project.minos(args, { VARIANT: "careless" })]);

  expect(correct.code, correct.out + correct.err).toBe(0);
  expect([careless.code, careless.out]).toEqual([1, expect.stringMatching(symptom)]);
});

test("the template of a system's module passes a hunt with its toy server", async () => {
  const cwd = temporaryFolder();
  await minos(["init"], { cwd });

  const { code, out, err } = await minos(
    "hunt --system ./system.mts --on local --seed 1 --runs 1 --time-limit 20s".split(" "),
    { cwd },
  );

  expect(code, out + err).toBe(0);
});
