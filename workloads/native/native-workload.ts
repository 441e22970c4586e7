// Shared by the workloads that call a system's own functions in place of get, put and cas.
import type { ClientRequest } from "../../cluster/index.js";
import type { Random } from "../../common/index.js";
import type { JsonValue } from "../../history/index.js";
import { generatedWorkload, withoutStaleReads, type Beginning } from "../generated-workload.js";
import { burstOption, pickerOf, shapeOptions } from "../load-shape.js";
import { share, valueOf, type OwnOption } from "../options.js";
import { declareFunctions, type DeclaredFunctions } from "../signatures.js";
import { TaskLoad, type Task, type TaskSource } from "../task-load.js";
import type { Workload } from "../workload.js";
import { formOption, sayingForm } from "./form.js";

interface Context extends Beginning {
  readonly random: Random;
  /** The keys that get operations. A writer may replace them. */
  readonly inUse: string[];
  /** The keys that the final reads cover. A writer may add some. */
  readonly finalKeys: Set<string>;
}

interface Specification extends Pick<
  Workload,
  "name" | "description" | "checker" | "notTested" | "prefers" | "createsKeys" | "needsIsolation"
> {
  readonly functions: DeclaredFunctions;
  /** Those of `functions` that a client may lack. */
  readonly optional?: readonly string[];
  readonly options: readonly OwnOption[];
  /** What each node must answer for each key in the end. */
  readonly probe: { readonly function: string; readonly input?: (own: Beginning["own"]) => JsonValue };
  /** Only if the probe is a read: its default share of the tasks. */
  readonly readShare?: number;
  readonly writer: (context: Context) => (key: string) => Task;
}

export function nativeWorkload(specification: Specification): Workload {
  const { options: further, probe, readShare, writer: writerOf, optional = [], ...given } = specification;
  const declared = declareFunctions(given.functions);
  const about = { ...given, ...declared, functions: declared.functions.filter((name) => !optional.includes(name)) };
  const { reads } = about;
  const readOption = readShare === undefined ? [] : [share("read_share", readShare, "share of tasks that only read")];
  const table = [...readOption, ...further, ...shapeOptions, burstOption];
  const probeOf = (key: JsonValue, own: Beginning["own"]): ClientRequest => ({
    function: probe.function,
    key,
    input: probe.input?.(own) ?? null,
  });
  const readsOf: Workload["readsOf"] = (keys, { own }) =>
    keys.map((key) => probeOf(key, (name) => Number(valueOf(table, own, name))));
  const requirementsBeyond = {
    mean_concurrency: "whether tasks overlap on a key depends on the speed of the system",
    ...withoutStaleReads(),
    ...(reads.length === 0 ? { reads_after_fault: "it has no reads, because each write shows the state" } : {}),
  };
  return generatedWorkload({ ...about, readsOf, requirementsBeyond }, table, (beginning) => {
    const { keys, options, own } = beginning;
    const inUse = [...keys];
    const finalKeys = new Set(keys);
    const pick = pickerOf(options);
    const source = (random: Random): TaskSource => {
      const writer = writerOf({ ...beginning, random, inUse, finalKeys });
      const write = (): Task => writer(pick(random, inUse));
      const read = (key: JsonValue): Task => ({ first: probeOf(key ?? pick(random, inUse), own), after: () => null });
      return { write, read: readShare === undefined ? write : read };
    };
    return {
      load: new TaskLoad(source, beginning, about.name, readShare === undefined ? 0 : own("read_share"), own("burst")),
      keys: () => [...finalKeys],
      declared: {
        functions: about.functions,
        reads,
        get finalReads() {
          return readsOf([...finalKeys], options);
        },
      },
    };
  });
}

/** The native form of a workload that also has one by cas. */
export function nativeForm(specification: Specification): Workload {
  const { options, checker, functions, optional = [] } = specification;
  const required = Object.keys(functions).filter((name) => !optional.includes(name));
  const message = `The workload used the system's own ${required.join(", ")}.`;
  const withForm = { options: [...options, formOption], checker: sayingForm(checker, message) };
  return nativeWorkload({ ...specification, ...withForm });
}
