// Turns the inputs of a run into the contents of its archive, without their private values.
//
// One file may repeat the secret of another. So `registerPrivateValues` must see all inputs before `contentOf` writes
// any.
import { basename } from "node:path";
import { findProgram } from "../../../cluster/index.js";
import { envFileLine } from "../../../common/index.js";
import {
  hideInFile,
  replaceInFiles,
  secretsInFile,
  standInOf,
  withhold,
  withholdEnvironment,
  withholdRandomWords,
  withStandIns,
  type Variable,
} from "../../../history/index.js";
import { isText, type Input } from "./inputs.js";
import { isConfiguration, isManifest } from "./references.js";

/** The values of a file of variables or of a secret file, all of which are private unless they are plainly harmless. */
function variablesOf(path: string, input: Input): readonly Variable[] {
  if (input.kind === "variables") return Object.entries(input.variables).map(([name, value]) => ({ name, value }));
  if (input.kind !== "secret" || !isText(input.content)) return [];
  return secretsInFile(String(input.content)).map(({ text }) => ({
    name: basename(path),
    value: text,
    isSecret: true,
  }));
}

/** Matches a word that is no plain prose: one with both a letter and a digit, or a long number. */
const unusualWord = /^(?:(?=.*\d)(?=.*[A-Za-z]).{6,}|\d{8,})$/;
const stringLiteral = /(["'`]).*?\1/g;

/**
 * A node may print its configuration, in which any word can be a secret. Masking every word would leave nothing of a
 * log, so the plain ones stay. Of source code, only the strings count.
 */
function withholdUnusualWords(text: string, isConfigurationFile: boolean): void {
  withholdRandomWords(text);
  const values = isConfigurationFile ? text : (text.match(stringLiteral) ?? []).join(" ");
  const words = [...new Set(values.match(/\w[\w+-]*/g))].filter((word) => unusualWord.test(word));
  // The name of a program, such as `python3`, is no secret.
  for (const value of words) if (findProgram(value) === null) withhold({ name: "", value });
}

/** Registers what must get a stand-in in the archive, and what must be masked if a log repeats it. */
export function registerPrivateValues(path: string, input: Input): void {
  for (const variable of variablesOf(path, input)) {
    withhold(variable);
    replaceInFiles(variable);
  }
  if (input.kind !== "text") return;

  hideInFile(input.text, !isConfiguration(path));
  // A manifest is full of the checksums of public packages.
  if (!isManifest(path)) withholdUnusualWords(input.text, isConfiguration(path));

  // A client or a module may read any variable of the user's shell that its source names.
  const words = new Set(isConfiguration(path) ? [] : input.text.match(/\b[A-Z][A-Z\d_]+\b/g));
  for (const name of words) {
    const value = process.env[name];
    if (value?.startsWith("/") === false) withhold({ name, value });
  }
}

/** A client or a node may print the whole environment that it inherits. */
export function withholdInherited(environment: NodeJS.ProcessEnv): void {
  withholdEnvironment(environment);
  for (const value of Object.values(environment))
    if (value?.startsWith("/") === false) withholdUnusualWords(value, true);
}

export interface Content {
  /** Null for a folder. */
  readonly content: Buffer | null;
  /** The Unix permission bits. */
  readonly mode: number;
  /** The names of the values that have a stand-in. */
  readonly replacedNames: readonly string[];
}

/** Makes up a file of the same form as a secret one. */
function madeUpSecret(path: string, content: Buffer): Buffer {
  if (!isText(content)) return Buffer.alloc(content.length, "masked");

  const original = String(content);
  let text = "";
  let doneUntil = 0;
  for (const { text: value, index } of secretsInFile(original)) {
    text += original.slice(doneUntil, index) + standInOf({ name: basename(path), value, isSecret: true });
    doneUntil = index + value.length;
  }
  return Buffer.from(text + original.slice(doneUntil));
}

/** What the archive holds for an input. */
export function contentOf(path: string, input: Input): Content {
  switch (input.kind) {
    case "folder":
      return { content: null, mode: 0o777, replacedNames: [] };
    case "binary":
      return { content: input.content, mode: input.mode, replacedNames: [] };
    case "secret":
      return { content: madeUpSecret(path, input.content), mode: 0o644, replacedNames: [] };
    case "text": {
      const { text, names } = withStandIns(input.text);
      return { content: Buffer.from(text), mode: input.mode, replacedNames: names };
    }
    case "variables": {
      // The file is written anew, so that no comment and no line that Minos has misread gets into the archive.
      const variables = variablesOf(path, input);
      const prefix = input.isExported ? "export " : "";
      const lines = variables.map((variable) => `${prefix}${envFileLine(variable.name, standInOf(variable))}\n`);
      const replaced = variables.filter((variable) => standInOf(variable) !== variable.value);
      return { content: Buffer.from(lines.join("")), mode: 0o644, replacedNames: replaced.map(({ name }) => name) };
    }
  }
}
