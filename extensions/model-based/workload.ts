// The workload `models`, for a system whose client has nothing but the operations of its models, such as an embedded store.
//
// A run needs a workload in order to see when the system serves again, and many faults need a steady stream of writes. So this
// one sends the operations of the models to keys of its own. Its clients share those keys, so it judges no answer, and
// follows each key's state only well enough to draw sensible inputs. The verdict rests on the objects of the observer.
import { resultOf, type Checker } from "../../checker/index.js";
import { nodeNames, type JsonValue } from "../../cluster/index.js";
import { createRandom, orElse, type Random } from "../../common/index.js";
import type { SystemWithParts } from "../../run/index.js";
import { allWorkloads, defineWorkload, fittingWorkload, type Workload } from "../../workloads/index.js";
import { operationsOfKind, type NamedOperation } from "./draws.js";
import type { DrawContext, ObjectModel, ObjectRequest } from "./model.js";
import { resultsOfStep } from "./step.js";
import { modelsOf } from "./system.js";

export const workloadName = "models";

const checker: Checker = {
  name: workloadName,
  check: () => ({ ...resultOf(workloadName, []), judgesNoAnswers: true }),
};

/** Returns null if the operation does not suit the state. A mistake of the model shows on the observer's objects too. */
function drawn(
  [name, operation]: NamedOperation,
  state: unknown,
  random: Random,
  unique: number,
): ObjectRequest | null {
  const calm = {
    isCalm: true,
    faults: new Set<string>(),
    restarted: new Set<string>(),
    faultsOfRun: new Set<string>(),
  };
  const context: DrawContext = { state, states: [state], audited: state, pending: [], ...calm, random, unique };

  const input = orElse(undefined, () => (operation.draw === undefined ? null : operation.draw(context)));
  return input === undefined ? null : { function: name, input };
}

function workloadOf(model: ObjectModel, probe: ObjectRequest): Workload {
  const reads = operationsOfKind(model, "read");
  const writes = operationsOfKind(model, "write");
  const namesOf = (operations: readonly NamedOperation[]) => operations.map(([name]) => name);

  const workload = defineWorkload({
    name: workloadName,
    description: `The operations of the model ${model.name}.`,
    functions: namesOf([...reads, ...writes]),
    reads: namesOf(reads),
    checker,
    notTested: {},
    finalReads: (keys) => keys.map((key) => ({ ...probe, key })),
    begin() {
      const states = new Map<JsonValue, unknown>();
      const stateOf = (key: JsonValue): unknown => (states.has(key) ? states.get(key) : model.initial);

      return {
        next({ random, key, asked, count }) {
          const suitable = (asked === 0 || random.chance(0.5) ? writes : reads).flatMap((named) => {
            const { weight = 1 } = named[1];
            const request = weight > 0 ? drawn(named, stateOf(key), random, count + 1) : null;
            return request === null ? [] : [[request, weight] as const];
          });
          return suitable.length > 0 ? random.pickWeighted(suitable) : probe;
        },
        answered({ operation, reply }) {
          if (reply.outcome !== "ok") return;

          const [result] = orElse([], () => resultsOfStep(model, stateOf(operation.key), operation, reply.output));
          if (result !== undefined) states.set(operation.key, result.state);
        },
      };
    },
  });

  return {
    ...workload,
    hasOwnFunctions: true,
    dependsOnAnswers: true,
    // A short run need not come to a rare operation, so it must succeed only with the probe.
    create(options, seed) {
      const run = workload.create(options, seed);
      const declared = run.setup?.declared && { ...run.setup.declared, functions: [probe.function] };
      return { ...run, setup: run.setup && { ...run.setup, ...(declared && { declared }) } };
    },
  };
}

/** Null unless the system has a model, and no other workload. */
export function workloadOfSystem(system: SystemWithParts): Workload | null {
  // A model may depend on its run, and a run reports a malformed one when it begins.
  const models = orElse([], () => modelsOf(system, { nodes: nodeNames(system.defaults?.nodes ?? 1) }));
  const ofClient = models.filter((model) => model.connect === undefined);
  if (ofClient.length === 0 || system.clientRule !== undefined) return null;

  // Any other workload would take it for a bug if a crash undid one of its writes.
  const mayBeUndone = ofClient.flatMap(({ afterCrash, operations }) => (afterCrash ? Object.keys(operations) : []));
  const functions = system.functions.filter((name) => !mayBeUndone.includes(name));
  if (fittingWorkload([...allWorkloads().values(), ...(system.parts?.workloads ?? [])], { functions })) return null;

  for (const model of ofClient) {
    const probes = operationsOfKind(model, "read").map((read) =>
      drawn(read, model.initial, createRandom(0, "probe"), 1),
    );
    const probe = probes.find((request) => request !== null);
    if (probe !== undefined) return workloadOf(model, probe);
  }
  return null;
}
