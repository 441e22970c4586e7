// Guards against plans from other people. A stored plan, or a replay file that holds the plan of a failed run, looks
// like data. But it may name a module, a command or an image, and repeating it would run that code with the user's
// rights. So Minos validates such a file as strictly as a handwritten plan file, and runs code that it names only with
// `--allow-code` (docs/security.md).
import * as v from "valibot";
import { parseSchedule } from "../nemesis/index.js";
import { bugOf } from "./bug-setting.js";
import { UsageError, orUsageError } from "../common/index.js";
import {
  assertNotOutdated,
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
import { sourceOf } from "./sources/index.js";
import { isPath } from "./sources/paths.js";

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

/**
 * Throws UsageError if the plan from the file at `path` names a module, a patch, a command, an image, a compose file
 * or manifests. The error also names what the plan's author has allowed, because that consent is not yet the reader's.
 */
export function assertNoCode(plan: NamesCode, path: string): void {
  const code = codeOf(plan);
  const consent = plan.allow === undefined ? "" : `, with --allow ${plan.allow}`;
  if (code.length > 0)
    throw new UsageError(
      `${path} would run code with your rights: ${code.join(", ")}${consent}`,
      "if you trust the file, add --allow-code (docs/security.md)",
    );
}

/** Adds `--context` to a command that repeats the plan, if it needs one. No plan holds its context. */
export function withContext(command: string, plan: SystemChoice, context?: string): string {
  const source = sourceOf(plan);
  return source.needsContext ? `${command} --context ${quoted(context ?? source.context ?? "NAME")}` : command;
}

/** Adds `--allow-code` and `--context` to a command that repeats the plan, as far as it needs them. */
export const allowingCode = (command: string, plan: NamesCode, context?: string): string =>
  codeOf(plan).length === 0 ? command : withContext(`${command} --allow-code`, plan, context);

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
  parseContent(planSchema, value, path);
  const plan = value as Plan;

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
