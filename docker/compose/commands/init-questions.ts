// What a user can test with a client that `minos init` writes, and the questions by which a terminal asks for it.
import { createInterface } from "node:readline/promises";
import type { Terminal } from "../../../cli/index.js";
import { orElse, parseDuration, UsageError } from "../../../common/index.js";

/** Each subject has templates in examples/client-scaffold/, in a folder of its name, and a guide in docs/. */
export const subjects = {
  store: { description: "a store: each read returns what was written", guide: "own-system.md" },
  effects: { description: "each payment, mail or job takes effect once, or at least once", guide: "applications.md" },
  election: { description: "only one instance leads, or holds a lock", guide: "applications.md#elections-and-locks" },
  rule: {
    description: "a rule of your own, such as that no seat is sold twice",
    guide: "applications.md#a-rule-of-your-own",
  },
} as const;

export type Subject = keyof typeof subjects;
export const subjectNames = Object.keys(subjects) as readonly Subject[];
export const languageNames = ["python", "go", "javascript"] as const;
export type LanguageName = (typeof languageNames)[number];

/** Which client to write. Without a `test` and a `language`, none is written. */
export interface ClientChoice {
  readonly test?: Subject | undefined;
  readonly language?: LanguageName | undefined;
  /** How long the application may take to finish its work after a fault, such as `30s`. */
  readonly recoveryBound?: string | undefined;
}

/** Shows a prompt, and resolves to the line that the user types. */
export type Ask = (prompt: string) => Promise<string>;

/** On a terminal, asks which client to write, unless the user has one. */
export async function withAnswers<Flags extends ClientChoice & { readonly client?: string }>(
  flags: Flags,
  terminal: Terminal,
): Promise<Flags> {
  const canAsk = terminal.live && process.stdin.isTTY && !terminal.json;
  return canAsk && flags.client === undefined ? { ...flags, ...(await askForClient(flags, askOnTerminal)) } : flags;
}

/** Asks for what the options have left open. */
export async function askForClient(given: ClientChoice, ask: Ask): Promise<ClientChoice> {
  const tests = subjectNames.map((name) => [name, subjects[name].description] as const);
  const noClient = ["nothing", "write only the roles of the services"] as const;
  const test = given.test ?? (await choose("What do you want to test?", [...tests, noClient], ask));
  if (test === "nothing") return { test: undefined, language: undefined };

  const languages = languageNames.map((name) => [name, ""] as const);
  const language = given.language ?? (await choose("In which language do you want the client?", languages, ask));
  return { test, language, ...(test === "effects" && { recoveryBound: await askForBound(ask) }) };
}

/** Repeats the question until the answer is a duration that a run takes. An empty answer states no bound. */
async function askForBound(ask: Ask): Promise<string | undefined> {
  let prompt = [
    "After a fault, how long may an effect take at most, with all retries and leases? An example is 45s.",
    "Minos calls a later effect lost. Without a bound, it can only call it overdue.",
    "Your bound [none]: ",
  ].join("\n");

  for (;;) {
    const answer = (await ask(prompt)).replaceAll(" ", "");
    if (answer === "" || answer === "none") return undefined;

    const boundMs = orElse(0, () => parseDuration(answer, "the bound"));
    if (boundMs >= 1_000 && boundMs <= 600_000) return answer;
    prompt = "Type a duration from 1s to 10m: ";
  }
}

/** Repeats the question until the answer is the number or the name of a choice. An empty answer means the first. */
async function choose<Name extends string>(
  question: string,
  choices: readonly (readonly [name: Name, description: string])[],
  ask: Ask,
): Promise<Name> {
  const lines = choices.map(([name, description], index) => `  ${index + 1}  ${name.padEnd(10)} ${description}`);
  let prompt = [question, ...lines.map((line) => line.trimEnd()), "Your choice [1]: "].join("\n");
  for (;;) {
    const answer = (await ask(prompt)).trim().toLowerCase() || "1";
    const chosen = choices.find(([name], index) => answer === name || answer === String(index + 1));
    if (chosen !== undefined) return chosen[0];
    prompt = `Type a number from 1 to ${choices.length}: `;
  }
}

/** Asks on the terminal. Rejects with UsageError if the user ends the input, as with Ctrl-C. */
const askOnTerminal: Ask = (prompt) => {
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  const ended = new UsageError(
    "the input ended before the question was answered, so nothing was written",
    "to skip the questions, add --test and --language, as in --test store --language python",
  );

  const answer = new Promise<string>((resolve, reject) => {
    lines.once("close", () => reject(ended));
    lines.question(prompt).then(resolve, () => reject(ended));
  });
  return answer.finally(() => lines.close());
};
