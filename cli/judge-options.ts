// The options for reading and judging a recorded history, which `minos check` and `minos report` share.
//
// Files from other tools often leave open what they mean, such as what a failed cas says about the value. Most options
// here settle such a question. The type `Asked` holds the user's answers.
import { InvalidArgumentError, Option, type Command } from "commander";
import { consistencyModels, consistencyNamed, whyNoLevel, type AnyModel, type BudgetLimits } from "../checker/index.js";
import { UsageError } from "../common/index.js";
import {
  emptyReads,
  eventOrders,
  fieldMeanings,
  ignoredFunction,
  knownFunction,
  writeAnswers,
  type JsonValue,
} from "../history/index.js";
import {
  isModule,
  loadModel,
  modelChoices,
  modelFunctions,
  modelOfChoice,
  ofAllFormats,
  type Asked,
} from "../plan/index.js";
import { durationOption, jsonOption, numberOption } from "./options.js";

/** The options as commander parses them. */
export interface JudgeOptions extends Omit<Asked, "initial" | "fields" | "functions"> {
  readonly field?: NonNullable<Asked["fields"]>;
  readonly function?: NonNullable<Asked["functions"]>;
  readonly initial?: { readonly value: JsonValue };
  /** In milliseconds. */
  readonly checkerTime?: number;
  /** In MiB. */
  readonly checkerMemory?: number;
  readonly configurations: number;
}

/**
 * What a cas with the outcome `fail` may mean in a Jepsen history: that the register had another value, or nothing
 * about the value.
 */
const failedCasMeanings = ["mismatch", "unknown-reason"] as const;
/** The end of the help for each limit of the checker. */
const beyondLimit = "If the checker needs more, the verdict is unknown.";

function parseModel(name: string): string {
  if (modelChoices().includes(name) || isModule(name)) return name;
  throw new InvalidArgumentError(`Allowed choices are ${modelChoices().join(", ")}, or a path such as ./model.mjs.`);
}

function parseConsistency(name: string): string {
  const model = consistencyNamed(name);
  if (model === null) throw new InvalidArgumentError(whyNoLevel(name, consistencyModels));
  return model;
}

export function withJudgeOptions(command: Command): Command {
  return command
    .addOption(
      new Option("--format <format>", "The format of the file.")
        .choices(["auto", ...ofAllFormats("names")])
        .default("auto"),
    )
    .addOption(
      new Option(
        "--model <name>",
        "The model that says how a correct object behaves, such as a register or a queue. You can also name a workload, or give the path of your own model, such as ./model.mjs. (default: what the file says)",
      )
        .choices(modelChoices())
        .argParser(parseModel),
    )
    .addOption(
      new Option(
        "--consistency <model>",
        "The consistency model or isolation level that the system promises. (default: what the run has recorded, or else linearizable, and strict-serializable for transactions)",
      )
        .choices(consistencyModels)
        .argParser(parseConsistency),
    )
    .addOption(
      new Option(
        "--convergence <off>",
        "Do not require that the final reads agree. Minos then checks only the consistency model, so a lost write may pass.",
      ).choices(["off"]),
    )
    .option(
      "--transaction-order <file>",
      "For Jepsen's transactions, a file with the order of their writes. It maps the :index of each completion to a version number, as in {3 100, 5 101}.",
    )
    .addOption(
      jsonOption(
        "--initial <json>",
        "The value that each key has before the first write, as JSON. (default: what the file says)",
      ),
    )
    .option("--keyed", "For Jepsen's files, read each pair as [key value].")
    .option("--no-keyed", "For Jepsen's files, read each pair as one plain value, and not as [key value].")
    .addOption(
      new Option(
        "--failed-cas <meaning>",
        "For Jepsen's files, what a failed compare-and-set proves. With `mismatch`, the register held a different value. With `unknown-reason`, the failure proves only that the operation did not happen.",
      ).choices(failedCasMeanings),
    )
    .addOption(
      new Option(
        "--write-answer <meaning>",
        "What it means if the answer of a write differs from the value that the write was given. Choose `written` if the answer is the value that was really stored, or `result` if it is a result such as the old value. Choose `token` if it is a lock's fencing token, and `ignored` if it means nothing.",
      ).choices(writeAnswers),
    )
    .addOption(
      new Option(
        "--order <by>",
        "For Jepsen's files, whether to trust the order of the lines or their times if the two disagree.",
      ).choices(eventOrders),
    )
    .addOption(
      new Option(
        "--empty-read <meaning>",
        "For Porcupine's files, whether a read without a value found the key absent, or failed.",
      ).choices(emptyReads),
    )
    .option(
      "--field <name=meaning>",
      `What a field in the file means, as in Data=value. The meanings are ${fieldMeanings.join(", ")}. Repeat the option for several fields.`,
      collectPairs(
        (meaning) => fieldMeanings.some((known) => known === meaning),
        `Data=value, with one of ${fieldMeanings.join(", ")}`,
      ),
    )
    .option(
      "--function <name=meaning>",
      "What the name or number of an operation in the file means, as in 2=delete. Give a function of the model, such as read or add, or the word `ignored`. Repeat the option for several.",
      // Which functions exist depends on --model, so `judgeSettings` checks the meaning.
      collectPairs(() => true, "2=delete"),
    )
    .addOption(
      durationOption("--checker-time <duration>", `The time limit for each file. ${beyondLimit} (default: 60s)`),
    )
    .addOption(
      numberOption(
        "--checker-memory <MiB>",
        `The memory limit for holding a history, and for searching it. ${beyondLimit} (default: half of the machine's memory for the history, and 1024 for the search)`,
        [1],
      ),
    )
    .addOption(
      numberOption(
        "--configurations <n>",
        `The number of states that the checker may visit for each key while it searches for a valid order of the operations. ${beyondLimit}`,
        [1],
        20_000_000,
      ),
    );
}

/** A parser for an option that may be repeated, each time with `name=meaning`. A name may begin with EDN's colon. */
function collectPairs(isKnown: (meaning: string) => boolean, example: string) {
  return (text: string, earlier: Readonly<Record<string, string>> = {}): Readonly<Record<string, string>> => {
    const [, name, meaning = ""] = /^:?(.+)=(.+)$/.exec(text) ?? [];
    if (name === undefined || !isKnown(meaning)) throw new InvalidArgumentError(`Write it like ${example}.`);
    return { ...earlier, [name]: meaning };
  };
}

export interface JudgeSettings {
  /** How to interpret the file. */
  readonly reading: Asked;
  /** The model of the user's module, if `--model` names one. */
  readonly ownModel: AnyModel | undefined;
  /** The limits of the checker. `isChosen` says whether the user has set the time limit. */
  readonly budget: Required<BudgetLimits> & { readonly isChosen: boolean };
  /** How many deliberately corrupted copies of the history are judged, to measure test strength. */
  readonly corruptions?: { readonly count: number };
  /** Whether the verdict leaves out the latencies and the concurrency. */
  readonly omitsFigures?: boolean;
  /** The memory for the history itself, if the user has limited it. */
  readonly historyMb?: number | undefined;
}

const defaultTimeMs = 60_000;
const defaultMemoryMb = 1024;

/**
 * Sorts the options into those for reading a file and the limits for judging it, and loads the user's model if there
 * is one. Rejects with ModuleError if the code of its module throws, and else with UsageError.
 */
export async function judgeSettings(options: JudgeOptions): Promise<JudgeSettings> {
  const { initial, checkerTime: timeMs, checkerMemory: memoryMb, configurations, ...forReading } = options;
  const { field: fields, function: functions, ...unchanged } = forReading;
  const model = unchanged.model === undefined ? {} : { model: modelOfChoice(unchanged.model) };
  const asked = { ...unchanged, ...model, ...(fields && { fields }), ...(functions && { functions }) };

  const ownModel = options.model !== undefined && isModule(options.model) ? await loadModel(options.model) : undefined;
  if (ownModel === undefined) requireBuiltInFunctions(functions ?? {});

  return {
    ownModel,
    reading: initial === undefined ? asked : { ...asked, initial: initial.value },
    budget: {
      timeMs: timeMs ?? defaultTimeMs,
      memoryMb: memoryMb ?? defaultMemoryMb,
      configurations,
      isChosen: timeMs !== undefined,
    },
    historyMb: memoryMb,
  };
}

/** Throws UsageError if `--function` names a function that no built-in model has. */
function requireBuiltInFunctions(functions: NonNullable<Asked["functions"]>): void {
  for (const [name, meaning] of Object.entries(functions)) {
    if (knownFunction(meaning) !== null || [...modelFunctions(), ignoredFunction].includes(meaning)) continue;

    const advice = `write it like 2=delete, with ${ignoredFunction} or one of ${modelFunctions().join(", ")}`;
    throw new UsageError(`--function ${name}=${meaning}: no model has this function`, advice);
  }
}
