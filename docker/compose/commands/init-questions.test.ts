// The questions of `minos init`. cli/init.test.ts has the files that follow from the answers.
import { expect, test } from "vitest";
import { askForClient, type ClientChoice } from "./init-questions.js";

/** Types these lines, and returns the choice with the first line of each prompt. */
async function answering(given: ClientChoice, ...lines: string[]) {
  const prompts: string[] = [];
  const choice = await askForClient(given, async (prompt) => {
    prompts.push(prompt.split("\n")[0] ?? "");
    return lines.shift() ?? Promise.reject(new Error(`no answer to ${prompt}`));
  });
  return { choice, prompts };
}

test("an answer is the number or the name of a choice", async () => {
  expect((await answering({}, "2", " Go ", "")).choice).toEqual({ test: "effects", language: "go" });
});

test("what an option has given is not asked", async () => {
  expect(await answering({ language: "go" }, "rule")).toEqual({
    choice: { test: "rule", language: "go" },
    prompts: ["What do you want to test?"],
  });
});

test("a wrong answer is asked again, and an empty one takes the first choice", async () => {
  const { choice, prompts } = await answering({ test: "election" }, "7", "");

  expect(prompts).toEqual(["In which language do you want the client?", "Type a number from 1 to 3: "]);
  expect(choice.language).toBe("python");
});

test("a user who wants no client is not asked for its language", async () => {
  expect((await answering({}, "nothing")).choice).toEqual({});
});

test("a test of effects asks for its bound until the answer is a duration", async () => {
  const { choice } = await answering({ test: "effects", language: "go" }, "soon", "2 m");

  expect(choice.recoveryBound).toBe("2m");
});
