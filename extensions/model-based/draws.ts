// Draws the operations of an object.
//
// If all operations were always equally likely, they would undo each other: a purge would come before a stream has grown.
// So the weights themselves are drawn, and some operations nearly rest for a while. That is swarm testing (Groce and
// others, ISSTA 2012).
import type { JsonValue } from "../../cluster/index.js";
import { resumeRandom, type Random } from "../../common/index.js";
import type { Draw } from "./events.js";
import type { DrawContext, ModelOperation, ObjectModel, ObjectRequest } from "./model.js";
import { calling, frozenJson } from "./step.js";
import type { TrackedObject } from "./tracked-object.js";

export type NamedOperation = readonly [name: string, operation: ModelOperation];
export type Weights = readonly (readonly [NamedOperation, weight: number])[];

/** No factor is 0, because an object may need one certain operation next, such as its creation. */
const swarmFactors = [0.05, 1, 1, 3];
/** Each further pending write multiplies the possible states, so an object with this many gets only reads. */
const maxPendingWrites = 3;
/** The other atomic writes go alone, because a read may also hide a bug, for example by filling a cache. */
const chanceOfOverlap = 0.5;

export const operationsOfKind = ({ operations }: ObjectModel, kind: ModelOperation["kind"]): NamedOperation[] =>
  Object.entries(operations).filter(([, operation]) => operation.kind === kind);

export function drawWeights(model: ObjectModel, random: Random): Weights {
  return [...operationsOfKind(model, "write"), ...operationsOfKind(model, "read")]
    .map((named) => [named, (named[1].weight ?? 1) * random.pick(swarmFactors)] as const)
    .filter(([, weight]) => weight > 0);
}

/**
 * Begins a draw, or repeats an `earlier` one. A new draw takes its numbers from the writer's own stream. A regression was measured
 * with the calls of its seed, so that order of the numbers must not change.
 */
function beginDraw(object: TrackedObject, earlier?: Draw): { readonly draw: Draw; readonly context: DrawContext } {
  const draw = earlier ?? object.nextDraw();
  const random = earlier === undefined ? object.site.random : resumeRandom(earlier.random);
  return { draw, context: { random, unique: draw.unique, ...object.view() } };
}

function requestOf(object: TrackedObject, name: string, input: JsonValue, draw: Draw): ObjectRequest {
  const request = { function: name, input: frozenJson(input) };
  object.draws.set(request, draw);
  return request;
}

function drawInput(object: TrackedObject, [name, operation]: NamedOperation, earlier?: Draw): ObjectRequest | null {
  return calling(`\`draw\` of ${name}`, () => {
    const { draw, context } = beginDraw(object, earlier);
    const input = operation.draw === undefined ? null : operation.draw(context);
    return input === undefined ? null : requestOf(object, name, input, draw);
  });
}

/** Draws the next operation of a program. Returns null if none suits the object now. */
export function drawRequest(object: TrackedObject, weights: Weights): ObjectRequest | null {
  const mayWrite = object.possible.pending.length < maxPendingWrites;
  let candidates = weights.filter(([[, { kind }]]) => mayWrite || kind !== "write");

  while (candidates.length > 0) {
    const chosen = object.site.random.pickWeighted(candidates);
    const request = drawInput(object, chosen);
    if (request !== null) return withOverlappingRead(object, request, chosen);

    candidates = candidates.filter(([named]) => named !== chosen);
  }
  return null;
}

function withOverlappingRead(
  object: TrackedObject,
  request: ObjectRequest,
  [, operation]: NamedOperation,
): ObjectRequest {
  const { model, random } = object.site;
  if (operation.kind !== "write" || operation.isAtomic !== true || !random.chance(chanceOfOverlap)) return request;

  const atomicReads = operationsOfKind(model, "read").filter(([, { isAtomic }]) => isAtomic === true);
  const read = drawInput(object, random.pick(atomicReads));
  if (read !== null) object.overlappingReads.set(request, read);
  return request;
}

/** Draws the read that shows whether an object answers again. Returns null if that read does not suit it now. */
export function drawProbe(object: TrackedObject): ObjectRequest | null {
  const [firstRead] = operationsOfKind(object.site.model, "read");
  return firstRead === undefined ? null : drawInput(object, firstRead);
}

/** The requests that an audit makes of one operation. */
export function auditRequests(object: TrackedObject, named: NamedOperation, earlier?: Draw): readonly ObjectRequest[] {
  const [name, operation] = named;
  if (operation.audit === undefined) {
    const request = operation.kind === "write" ? null : drawInput(object, named, earlier);
    return request === null ? [] : [request];
  }

  return calling(`\`audit\` of ${name}`, () => {
    const { draw, context } = beginDraw(object, earlier);
    const inputs = operation.audit?.(context);
    if (!Array.isArray(inputs)) throw new Error("it must return a list of inputs");
    return inputs.map((input: JsonValue, index) => requestOf(object, name, input, { ...draw, audit_index: index }));
  });
}

/** What an earlier draw gives in the present state of this object. Returns null if the operation does not suit it. */
export function drawAgain(object: TrackedObject, named: NamedOperation, draw: Draw): ObjectRequest | null {
  if (draw.audit_index === undefined) return drawInput(object, named, draw);
  return auditRequests(object, named, draw)[draw.audit_index] ?? null;
}
