// Finds the commands in what Minos prints. The rule knows no labels and no fields, so it also finds a command that is added later.
import { expect } from "vitest";
import { loadCommands } from "../../cli/all-commands.js";

const commandNames = [...(await loadCommands()).keys()];

/** The name of a command, and the rest of its line up to the end of a code span or the start of a comment. */
const mention = new RegExp(`(?<![\\w/.-])minos (?:${commandNames.join("|")})\\b[^\\n\`]*?(?=\`|\\s+#|$)`, "gm");
/** A command stands by itself, after a label, in a code span, or after a colon. */
const beforeCommand = /(?:^\s*|^\w[\w ]{0,12} {2,}|`|: )$/;
/** Advice may begin with a command that has only switches, as in "minos logs --errors shows why". */
const subjectOfAdvice = /^minos \S+(?: --[\w-]+)+(?= shows| may show|$)/;
/** In any other sentence, the name of a command is followed by further words, and not by options or paths. */
const proseAfterName = /^minos \S+(?: add| renew)?(?:[,.;]| [a-z]+[ ,.]| [a-z]+$)/;

const failTest = (sentence: string): void =>
  expect.soft(sentence, "a command stands in the middle of a sentence").toBeUndefined();

/** `onUnclear` gets each sentence that holds a command in such a way that a reader cannot tell where it ends. */
export function commandsInText(text: string, onUnclear = failTest): readonly string[] {
  return [...text.matchAll(mention)].flatMap(({ 0: found, index }) => {
    const before = text.slice(text.lastIndexOf("\n", index) + 1, index);
    const subject = subjectOfAdvice.exec(found)?.[0];
    if (subject !== undefined) return subject;

    const isProse = proseAfterName.test(found) && !/^minos ci (?:add|renew)(?:$| [^a-z]| \S*\/)/.test(found);
    if (isProse) return [];
    if (beforeCommand.test(before)) return found.trimEnd();
    // A line may also break right after a name that a sentence mentions.
    if (/^minos \S+(?: add| renew)?$/.test(found)) return [];

    onUnclear(`${before}${found}`);
    return [];
  });
}

export function commandsInJson(value: unknown): readonly string[] {
  if (typeof value === "string") return commandsInText(value);
  return typeof value === "object" && value !== null ? Object.values(value).flatMap(commandsInJson) : [];
}

/** The paths in a text that lead into the results folder or into the regressions, without a full stop after them. */
export const pathsIn = (text: string): readonly string[] =>
  text.match(/(?<![\w/.-])(?:\.?\/[\w./-]*?)?(?:results|regressions)\/[\w./-]*\w/g) ?? [];

/** A text that is equal for commands that differ only in their numbers, and in which run or file they name. */
export const kindOf = (command: string): string =>
  command
    .replaceAll(/\S*(?:results|regressions)\/\S*?((?:replay|plan)\.json)?(?= |$)/g, "PATH/$1")
    .replaceAll(/--only \S+/g, "--only NAME")
    .replaceAll(/\d+/g, "N");
