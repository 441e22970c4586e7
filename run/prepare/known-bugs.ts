// Reads the lists of known bugs that apply to a test. docs/hunt.md#known-bugs describes their entries.
import { existsSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import * as v from "valibot";
import { allCauses } from "../../checker/index.js";
import { isOlder } from "../../cluster/index.js";
import { packageInfo, parseDuration, UsageError } from "../../common/index.js";
import { regexSourceOfGlob } from "../../nemesis/index.js";
import { parseYaml, readText } from "../user-files.js";
import type { BugOfRegression } from "./bug-of-regression.js";
import type { PreparedTest } from "./test.js";

const textMatching = (form: RegExp, message: string) => v.pipe(v.string(message), v.regex(form, message));
const lineOfText = textMatching(/^.+$/, "expected one line of text");
const expectedList = "expected a list, as in [a, b]";
const versionOrRange = /^(?:v?\d(?:\S*\w)?|unversioned)$/;
/**
 * One line with at least 12 characters besides its wildcards. A shorter text, such as "Exception", fits too many bugs.
 */
const specificLogLine = /^(?:\**[^*\n]){12}.*$/;

/** Only the system can have a bug, so an entry may name only the causes that the system owns. */
const causeInSystem = v.lazy(() => {
  const names = [...allCauses()].flatMap(([cause, { owner }]) => (owner === "system" ? [cause] : []));
  return v.picklist(names, `expected a cause in the system: ${names.join(", ")}`);
});

const entrySchema = v.strictObject(
  {
    title: lineOfText,
    link: textMatching(/^https?:\/\/\S+$/, "expected the address of its report"),
    system: lineOfText,
    versions: v.array(textMatching(versionOrRange, "expected 3.9.4, 3.8..3.9 or unversioned"), expectedList),
    settings: v.optional(
      v.array(textMatching(/^[^=,]+=[^,]+$/, "expected NAME=VALUE, as for --set"), expectedList),
      [],
    ),
    log: v.optional(textMatching(specificLogLine, "expected 12 or more characters of one line, besides each *")),
    assertion: v.optional(lineOfText),
    classes: v.optional(v.array(lineOfText, expectedList)),
    causes: v.optional(v.array(causeInSystem, expectedList), []),
    error: v.optional(lineOfText),
    within: v.optional(lineOfText, "10s"),
    /** Whether the sign may come from another node than the one that shows the damage, or from an earlier life of that one. */
    from_any_node: v.exactOptional(v.picklist(["true", "false"], "expected true or false")),
  },
  ({ expected }) => (expected === "never" ? "no such field" : "it is missing"),
);

/** An entry of a list, with what follows from its fields. ../judge/known-bugs.ts matches it with violations. */
export interface KnownBug extends v.InferOutput<typeof entrySchema> {
  /**
   * The names that the entry's `system` can mean: the text as it is written, and the absolute path that results if the
   * text is read as the path of a module, relative to the list's folder.
   */
  readonly names: readonly string[];
  /** The entry's `log` as a regular expression. */
  readonly line: RegExp | null;
  /** The entry's `error` as a regular expression. */
  readonly errorPattern: RegExp | null;
  /** The classes of violations that the bug causes. An entry with `log` and no `causes` has "crash" by default. */
  readonly classes: string[];
  /** How long after the bug's line or assertion a violation may come. */
  readonly withinNs: number;
  /**
   * Whether the user has named this list with `--known-bugs`. A violation that the bug explains then does not make a
   * campaign or a hunt fail.
   */
  readonly isAccepted: boolean;
  /** Where and when the line was logged. The judge adds this after the run. */
  readonly logged?: readonly Sign[];
  /** Set if the bug is no entry of a list, but a parked regression. Its `link` is then the regression's folder. */
  readonly parked?: BugOfRegression;
}

/** One appearance of a bug's line, or one failure of its assertion. */
export interface Sign {
  readonly node: string;
  readonly timeNs: number;
}

/** A parked bug is always accepted. Its cause is its only sign, so it has none of those that a list can name. */
export function knownBugOfRegression(title: string, folder: string, parked: BugOfRegression): KnownBug {
  const noScope = { system: "", names: [], versions: [], settings: [] };
  const noSigns = { line: null, errorPattern: null, classes: [], causes: [], within: "0s", withinNs: 0 };
  return { ...noScope, ...noSigns, title, link: folder, isAccepted: true, parked };
}

function readBugs(path: string, isAccepted: boolean): KnownBug[] {
  // YAML's "failsafe" schema reads every value as a text, so the version 3.10 does not become the number 3.1.
  const entries = parseYaml(readText(path, `the list of known bugs ${path}`), path, "failsafe") ?? [];
  const refusal = (why: string) => new UsageError(`${path}: ${why}`, "see docs/hunt.md#known-bugs");
  if (!Array.isArray(entries)) throw refusal("expected a list of bugs");

  return entries.map((entry, index) => {
    const label = `entry ${index + 1}`;
    const { output, issues, success } = v.safeParse(entrySchema, entry);
    if (!success) throw refusal(`${label}: ${v.getDotPath(issues[0]) ?? "title"}: ${issues[0].message}`);

    const { system, log, assertion, error, within } = output;
    const hasCauses = output.causes.length > 0;
    const classes = output.classes ?? (log === undefined || hasCauses ? [] : ["crash"]);
    if (error !== undefined && !hasCauses)
      throw refusal(`${label}: the field "error" works only together with the field "causes"`);
    if (assertion === undefined && classes.length === 0 && !hasCauses)
      throw refusal(
        `${label} needs one of the fields log, assertion, classes or causes, so that Minos can recognise the bug`,
      );

    const line = log === undefined ? null : new RegExp(regexSourceOfGlob(log));
    const errorPattern = error === undefined ? null : new RegExp(regexSourceOfGlob(error));
    const withinNs = parseDuration(within, `${path}: ${label}: within`) * 1e6;
    const names = [system, resolve(dirname(path), system)];
    return { ...output, names, line, errorPattern, classes, withinNs, isAccepted };
  });
}

/**
 * The entries that apply to the test's system in all versions that it runs, and with its settings. `accepted` names the user's files, with
 * commas between them. The list that comes with Minos always applies, but is accepted only if `accepted` includes the
 * word `shipped`. Throws UsageError.
 */
export function knownBugsOf({ system, plan }: Pick<PreparedTest, "system" | "plan">, accepted?: string): KnownBug[] {
  const files = accepted?.split(",") ?? [];
  const userBugs = files.filter((file) => file !== "shipped").flatMap((file) => readBugs(file, true));
  const shippedFile = join(packageInfo().root, "system", basename(system.name), "known-bugs.yaml");
  const shippedBugs = existsSync(shippedFile) ? readBugs(shippedFile, files.includes("shipped")) : [];

  const testedVersions = [system.version || "unversioned", ...(plan.upgrade_to?.split(",") ?? [])];
  const chosenSettings = plan.settings?.split(",") ?? [];
  const applies = ({ names, versions, settings }: KnownBug): boolean =>
    names.includes(system.name) &&
    settings.every((setting) => chosenSettings.includes(setting)) &&
    testedVersions.every((version) => versions.some((range) => covers(range, version)));
  return [...userBugs, ...shippedBugs].filter(applies);
}

/** Whether a range such as `3.8..3.9`, or a single version, has this version. The end `3.9` includes 3.9.4. */
function covers(range: string, version: string): boolean {
  const [first = "", last = first] = range.split("..");
  return !isOlder(version, first) && (isOlder(version, last) || `${version}.`.startsWith(`${last}.`));
}
