// The common frame of the "native" workloads, which call a system's own functions, such as `set-add` or `transfer`, in
// place of get, put and cas. Such a workload declares its functions, a writer that creates the tasks which change a
// key (task-load.ts), and a "probe": the request that shows the state of a key.
import type { ClientRequest } from "../../../../cluster/index.js";
import type { Random } from "../../../../common/index.js";
import type { JsonValue } from "../../../../history/index.js";
import {
  burstOption,
  declareFunctions,
  formOption,
  generatedWorkload,
  pickerOf,
  shapeOptions,
  share,
  TaskLoad,
  valueOf,
  withFormMessage,
  withoutStaleReads,
  type DeclaredFunctions,
  type LoadContext,
  type NumberOption,
  type OptionDeclaration,
  type Task,
  type TaskSource,
  type Workload,
} from "../../../../workloads/index.js";

/** What a writer gets at the start of a run. */
interface Context extends LoadContext {
  readonly random: Random;
  /** The keys that get operations. A writer may replace them. */
  readonly inUse: string[];
  /** The keys that the final reads cover. A writer may add some. */
  readonly finalKeys: Set<string>;
}

/** What sets one native workload apart from the others. */
interface Specification extends Pick<
  Workload,
  "name" | "description" | "listing" | "checker" | "notTested" | "prefers" | "createsKeys" | "needsIsolation"
> {
  /** The signature of each function that the workload calls (signatures.ts). */
  readonly functions: DeclaredFunctions;
  /** The names in `functions` that a client may lack. */
  readonly optional?: readonly string[];
  readonly options: readonly OptionDeclaration[];
  /** The request that each node must answer for each key at the end of a run. The load's reads send it too. */
  readonly probe: { readonly function: string; readonly input?: (numberOption: NumberOption) => JsonValue };
  /** The default share of tasks that only send the probe. Leave it out if the probe is not a read. */
  readonly readShare?: number;
  /** Called once for each run. */
  readonly writer: (context: Context) => Writer;
}

/** Creates a task which changes a key. `due` is that of a `TaskSource`. */
type Writer = ((key: string) => Task) & Pick<TaskSource, "due">;

/** Builds a workload that calls a system's own functions. */
export function nativeWorkload(specification: Specification): Workload {
  const { options: ownOptions, probe, readShare, writer: writerOf, optional = [], ...fixedTraits } = specification;
  const declared = declareFunctions(fixedTraits.functions);
  const traits = {
    ...fixedTraits,
    ...declared,
    functions: declared.functions.filter((name) => !optional.includes(name)),
  };
  const { reads } = traits;

  const readOption =
    readShare === undefined
      ? []
      : [share("read_share", readShare, "share of the clients' turns in which they only read")];
  const table = [...readOption, ...ownOptions, ...shapeOptions, burstOption];

  const probeOf = (key: JsonValue, numberOption: NumberOption): ClientRequest => ({
    function: probe.function,
    key,
    input: probe.input?.(numberOption) ?? null,
  });
  const readsOf: Workload["readsOf"] = (keys, { own: values }) =>
    keys.map((key) => probeOf(key, (name) => Number(valueOf(table, values, name))));

  const requirementsBeyond = {
    mean_concurrency: "whether tasks overlap on a key depends on the speed of the system",
    ...withoutStaleReads(),
    ...(reads.length === 0 ? { reads_after_fault: "it has no reads, because each write shows the state" } : {}),
  };

  return generatedWorkload({ ...traits, readsOf, requirementsBeyond }, table, (loadContext) => {
    const { keys, options, numberOption } = loadContext;
    const inUse = [...keys];
    const finalKeys = new Set(keys);
    const pick = pickerOf(options);

    const source = (random: Random): TaskSource => {
      const writer = writerOf({ ...loadContext, random, inUse, finalKeys });
      const write = (): Task => writer(pick(random, inUse));
      const read = (key: JsonValue): Task => ({
        first: probeOf(key ?? pick(random, inUse), numberOption),
        after: () => null,
      });
      return { write, read: readShare === undefined ? write : read, ...(writer.due && { due: writer.due }) };
    };

    const shareOfReads = readShare === undefined ? 0 : numberOption("read_share");
    return {
      load: new TaskLoad(source, loadContext, traits.name, shareOfReads, numberOption("burst")),
      keys: () => [...finalKeys],
      declared: {
        functions: traits.functions,
        reads,
        get finalReads() {
          return readsOf([...finalKeys], options);
        },
      },
    };
  });
}

/** Builds the native form of a workload that also has a cas form (form.ts). */
export function nativeForm(specification: Specification): Workload {
  const { options, checker, functions, optional = [] } = specification;
  const required = Object.keys(functions).filter((name) => !optional.includes(name));
  const message = `The workload used the system's own ${required.join(", ")}.`;
  const withForm = { options: [...options, formOption], checker: withFormMessage(checker, message) };
  return nativeWorkload({ ...specification, ...withForm });
}
