// Guards against plans from other people. A stored plan, or a replay file that holds the plan of a failed run, looks
// like data. But it may name a module, a command or an image, and repeating it would run that code with the user's
// rights. So Minos validates such a file as strictly as a handwritten plan file, and runs code that it names only with
// `--allow-code`, or if the user's own minos.yaml names the same code (docs/security.md).
import { realpathSync } from "node:fs";
import { resolve } from "node:path";
import * as v from "valibot";
import { unmasked } from "../cluster/index.js";
import { parseSchedule } from "../nemesis/index.js";
import { bugOf } from "./bug-setting.js";
import { UsageError, isWithin, orElse, orUsageError } from "../common/index.js";
import {
  assertNotOutdated,
  convertedPlan,
  defaultResultsFolder,
  listOption,
  parseOperations,
  planSchema,
  planVersion,
  quoted,
  runOptions,
  type OptionName,
  type Plan,
  type RunOption,
  type SystemChoice,
} from "../run/index.js";
import { backendsOf } from "./names.js";
import { planFileOf } from "./plan-file.js";
import { readProjectFile } from "./project-file.js";
import { sourceOf } from "./sources/index.js";
import { isPath, pathFrom } from "./sources/paths.js";

/** A plan, or the fields of a plan file: anything whose options may name code. */
type NamesCode = SystemChoice & Partial<Readonly<Record<OptionName, unknown>>>;

/** The commands, files and images whose code a run of the plan starts. */
export function codeOf(plan: NamesCode): readonly string[] {
  const { commands, paths } = sourceOf(plan);
  // Each entry of `runOptions` says in `namesCode` whether its value names code: always, or only if it is a path.
  const valuesOfOptions = (namesCode: RunOption["namesCode"]): readonly string[] =>
    runOptions
      .filter((option) => option.namesCode === namesCode)
      .flatMap(({ name }) => plan[name] ?? [])
      .map(String);

  // The setting `bug` may name a patch file, which only the store that comes with Minos applies. It is listed for any
  // system, because a flag on the command line may replace the file's system by that store.
  const bugSetting = String(bugOf(String(plan.settings)));
  const patches = [...valuesOfOptions("if-path"), bugSetting].filter(isPath);
  return [...commands, ...Object.values(paths), ...valuesOfOptions("always"), ...patches];
}

/** Whether a plan spells a command or a path of the project file. Minos stores some paths as absolute ones. */
function isSpellingOf(own: string, stored: string): boolean {
  const absolute = resolve(own);
  return [own, absolute, pathFrom(process.cwd(), absolute)].includes(stored);
}

/** The options that can make the same compose file start another image or another service. */
const optionsOfVariant = ["settings", "profile", "system_version"] as const;

/**
 * Whether the plan from the file at `path` runs just the code that the project file names, with no further consent. Only
 * a run in the project's own results folder may be another variant of it, as after `minos hunt --set CACHE=on`.
 * Throws if a file cannot be read.
 */
function isOfProject(plan: NamesCode, path: string): boolean {
  const project = readProjectFile();
  if (project === null) return false;

  const partsOf = (code: readonly string[]) => code.flatMap((text) => unmasked(text, path).split(","));
  const own = partsOf(codeOf(project));
  const stored = partsOf(codeOf(plan));
  const hasSameCode = own.length === stored.length && own.every((part, at) => isSpellingOf(part, stored[at] ?? ""));

  const consents = project.allow?.split(",") ?? [];
  const hasOwnConsents = (plan.allow?.split(",") ?? []).every((consent) => consents.includes(consent));
  if (!hasSameCode || !hasOwnConsents) return false;

  const isSameVariant = optionsOfVariant.every((name) => unmasked(plan[name] ?? "", path) === (project[name] ?? ""));
  return isSameVariant || isWithin(realpathSync(path), realpathSync(defaultResultsFolder));
}

const needsConsent = (plan: NamesCode, path: string): boolean =>
  codeOf(plan).length > 0 && !orElse(false, () => isOfProject(plan, path));

/**
 * Throws UsageError if the plan from the file at `path` names a module, a patch, a command, an image, a compose file
 * or manifests, other than those of the project. The error also names what the plan's author has allowed, because that
 * consent is not yet the reader's.
 */
export function assertNoCode(plan: NamesCode, path: string): void {
  if (!needsConsent(plan, path)) return;

  const consent = plan.allow === undefined ? "" : `, with --allow ${plan.allow}`;
  throw new UsageError(
    `${path} would run code with your rights: ${codeOf(plan).join(", ")}${consent}`,
    "if you trust the file, add --allow-code (docs/security.md)",
  );
}

/** Adds `--context` to a command that repeats the plan, if it needs one. No plan holds its context. */
export function withContext(command: string, plan: SystemChoice, context?: string): string {
  const source = sourceOf(plan);
  return source.needsContext ? `${command} --context ${quoted(context ?? source.context ?? "NAME")}` : command;
}

/**
 * A command such as `minos shrink` for the file or the folder at `path`, which holds this plan. It has `--allow-code` and
 * `--context` as far as it needs them here.
 */
export function commandOnFile(command: string, path: string, plan: NamesCode): string {
  const consent = needsConsent(plan, path) ? " --allow-code" : "";
  return withContext(`${command} ${quoted(path)}${consent}`, plan);
}

/** Parses the content of a file. Throws UsageError naming the file and the field. */
export function parseContent<T>(schema: v.GenericSchema<unknown, T>, value: unknown, path: string): T {
  const result = v.safeParse(schema, value, { abortEarly: true });
  if (result.success) return result.output;

  const [issue] = result.issues;
  throw new UsageError(`${path} is damaged: ${v.getDotPath(issue) ?? "its content"}: ${issue.message}`);
}

/** Checks a complete plan before it runs again. Throws UsageError naming the file and the field. */
export function checkedPlan(value: unknown, path: string): Plan {
  assertNotOutdated(value, path, planVersion);
  const plan = convertedPlan(value) as Plan;
  parseContent(planSchema, plan, path);

  const { nemesis, workload } = plan;
  // The options are checked like those of a plan file. But a hunt, which makes many short runs, stores shorter time
  // limits and larger seeds than a plan file may have. So those two fields are replaced by values that pass.
  planFileOf({ ...plan, seed: 0, time_limit_ms: Math.max(plan.time_limit_ms, 1000), nemesis: nemesis.name }, path);

  const backend = backendsOf().find(({ name }) => name === plan.on);
  return orUsageError(`${path} is damaged`, () => {
    // These two calls only validate. Each throws if its part of the plan is wrong.
    backend?.assertScheduleOptions?.(nemesis.options);
    parseOperations(workload.options[listOption]);
    return { ...plan, nemesis: parseSchedule(nemesis, null) };
  });
}
