// Reads the lists of known bugs that apply to a test. docs/campaigns.md#known-bugs describes their entries.
import { existsSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import * as v from "valibot";
import { isOlder } from "../../cluster/index.js";
import { packageInfo, parseDuration, UsageError } from "../../common/index.js";
import { regexSourceOfGlob } from "../../nemesis/index.js";
import { parseYaml, readText } from "../user-files.js";
import type { PreparedTest } from "./test.js";

const matching = (form: RegExp, message: string) => v.pipe(v.string(message), v.regex(form, message));
const text = matching(/^.+$/, "expected one line of text");
const notList = "expected a list, as in [a, b]";
const fields = {
  title: text,
  link: matching(/^https?:\/\/\S+$/, "expected the address of its report"),
  system: text,
  versions: v.array(matching(/^(?:v?\d(?:\S*\w)?|unversioned)$/, "expected 3.9.4, 3.8..3.9 or unversioned"), notList),
  // A shorter text, such as "Exception", fits too many bugs.
  log: v.optional(matching(/^(?:\**[^*\n]){12}.*$/, "expected 12 or more characters of one line, besides each *")),
  assertion: v.optional(text),
  classes: v.optional(v.array(text, notList)),
  within: v.optional(text, "10s"),
};
const entry = v.strictObject(fields, ({ expected }) => (expected === "never" ? "no such field" : "it is missing"));

export type KnownBug = ReturnType<typeof bugsIn>[number] & { readonly loggedNs?: readonly number[] };

function bugsIn(path: string, isAccepted: boolean) {
  // This schema keeps the version 3.10 from becoming the number 3.1.
  const entries = parseYaml(readText(path, `the list of known bugs ${path}`), path, "failsafe") ?? [];
  const refusal = (why: string) => new UsageError(`${path}: ${why}`, "see docs/campaigns.md#known-bugs");
  if (!Array.isArray(entries)) throw refusal("expected a list of bugs");
  return entries.map((given, at) => {
    const { output, issues, success } = v.safeParse(entry, given);
    if (!success) throw refusal(`entry ${at + 1}: ${v.getDotPath(issues[0]) ?? "title"}: ${issues[0].message}`);
    const { system, log, assertion, classes = log === undefined ? [] : ["crash"], within } = output;
    if ((assertion ?? classes[0]) === undefined) throw refusal(`entry ${at + 1} needs log, assertion or classes`);
    const line = log === undefined ? null : new RegExp(regexSourceOfGlob(log));
    const withinNs = parseDuration(within, `${path}: entry ${at + 1}: within`) * 1e6;
    return { ...output, names: [system, resolve(dirname(path), system)], line, classes, withinNs, isAccepted };
  });
}

/**
 * The entries for the test's system and all its versions. `accepted` names the user's files, with commas between them.
 * The list that comes with Minos always applies, but is accepted only as `shipped`. Throws UsageError.
 */
export function knownBugsOf({ system, plan }: Pick<PreparedTest, "system" | "plan">, accepted?: string): KnownBug[] {
  const files = accepted?.split(",") ?? [];
  const shipped = join(packageInfo().root, "system", basename(system.name), "known-bugs.yaml");
  const own = files.flatMap((file) => (file === "shipped" ? [] : bugsIn(file, true)));
  const tested = [system.version || "unversioned", ...(plan.upgrade_to?.split(",") ?? [])];
  return [...own, ...(existsSync(shipped) ? bugsIn(shipped, files.includes("shipped")) : [])].filter(
    ({ names, versions }) => names.includes(system.name) && tested.every((one) => versions.some(covers(one))),
  );
}

/** The end `3.9` of a range includes each version that begins with it. */
const covers = (version: string) => (listed: string) => {
  const [first = "", last = first] = listed.split("..");
  return !isOlder(version, first) && (isOlder(version, last) || `${version}.`.startsWith(`${last}.`));
};
