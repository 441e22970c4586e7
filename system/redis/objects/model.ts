// The models of a few keys in Redis (../README.md#models-of-keys). Each write is a transaction that also stores a marker
// (marker.ts), and allowances.ts says what follows from that.
import type { JsonValue, Thresholds } from "../../../cluster/index.js";
import type { DrawContext, ModelOperation, ObjectModel, StepResult } from "../../../extensions/model-based/index.js";
import { objectsThreshold } from "../../common/objects.js";
import type { RedisSettings } from "../index.js";
import { excuseOf, isReliable, limitations, pendingEntryBug } from "./allowances.js";
import { keyspaceClient } from "./client.js";
import { drawCommand, outcomesOf, type FamilyName } from "./commands/index.js";
import { endEntry, isSameMarker, lastWriteOf, markerAfter } from "./marker.js";
import { keyNames, placeOf } from "./state.js";
import type { Answer, Command, Keys, Keyspace, Request, Settings } from "./state.js";

type Operation = ModelOperation<Keyspace>;
type Context = DrawContext<Keyspace>;

/**
 * The workload has the database 0. So the stream to the replicas and the append-only file keep changing their
 * database, and a server that resumes either in the wrong one misplaces writes.
 */
interface Layout {
  readonly name: string;
  readonly databases: readonly number[];
  /** Whether the model has its databases to itself. It then has only one object at a time. */
  readonly isAlone: boolean;
}

const layouts: readonly Layout[] = [
  { name: "keys", databases: [1, 2, 3], isAlone: false },
  { name: "databases", databases: [4, 5], isAlone: true },
];

/** What the models must know about a run. */
interface Run extends Pick<RedisSettings, "appendfsync"> {
  readonly objects: number;
  /** Whether a rewrite of the append-only file stores commands, and no snapshot. */
  readonly logsCommands: boolean;
}

const commonFamilies: readonly FamilyName[] = ["string", "hash", "list", "set", "zset", "stream", "key"];

/** The answer of a request that leaves these keys, and the state after it. */
function resultOf(state: Keyspace, request: Request, seen: Answer | undefined, keys: Keys, result: JsonValue) {
  const server = seen?.server ?? null;
  const number = seen?.request ?? null;
  const marker = seen !== undefined && isSameMarker(state.marker, seen.marker) ? seen.marker : state.marker;
  const output: Answer = { result, marker, server, request: number };
  if (request.write === undefined) return { output };

  const settings = request.settings ?? state.settings;
  return {
    output,
    state: { settings, keys, marker: markerAfter(state.marker, request.write, number), writtenAt: server },
  };
}

function step(state: Keyspace, request: Request, seen: Answer | undefined): readonly StepResult<Keyspace>[] {
  if (request.commands === undefined) return [resultOf(state, request, seen, state.keys, state.keys)];

  const outcomes = outcomesOf(state.keys, request.commands);
  return outcomes.map(({ keys, replies }) => resultOf(state, request, seen, keys, replies));
}

/**
 * While answers are not relied on, none rules a state out, and each further write would multiply the states. So an
 * object with more than this many gets only reads, until an audit has adopted its keys.
 */
const maxStatesForWrite = 4;

const writeOf = ({ states, unique }: Context, commands: readonly Command[]): Request | undefined =>
  commands.length === 0 || states.length > maxStatesForWrite ? undefined : { write: unique, commands };

/** Removes all keys of the object, and gives it new settings. */
function drawRecreation(context: Context, { databases, isAlone }: Layout, run: Run): Request | undefined {
  const { random } = context;
  const settings: Settings = {
    databases: random.shuffle(databases).slice(0, 2),
    values: random.pick(["integers", "short", "long", "huge"]),
    acknowledges: !run.logsCommands && random.chance(0.8),
  };

  const text = isAlone
    ? `FLUSHDB ${random.pick(["SYNC", "ASYNC"])}`
    : `${random.pick(["DEL", "UNLINK"])} ${keyNames.join(" ")}`;
  const removals = databases.map((database) => ({ database, text }));
  const write = writeOf(context, removals);
  return write && { ...write, settings };
}

function drawBatch(context: Context): readonly Command[] {
  const { random } = context;
  return Array.from({ length: random.integer(2, 5) }).flatMap((_, index) =>
    drawCommand(context, random.pick(commonFamilies), random.chance(0.8) ? "writes" : "reads", index === 0),
  );
}

function operationsOfFamily(family: FamilyName): (readonly [string, Operation])[] {
  const write: Operation = {
    kind: "write",
    weight: family === "database" ? 0.3 : 3,
    draw: (context) => writeOf(context, drawCommand(context, family, "writes")),
    step,
  };
  const read: Operation = {
    kind: "read",
    draw(context) {
      const commands = [...drawCommand(context, family, "reads"), ...drawCommand(context, family, "reads")];
      return commands.length === 0 ? undefined : { commands };
    },
    step,
  };
  return [[`${family}-write`, write], ...(family === "database" ? [] : [[`${family}-read`, read] as const])];
}

const allAtOnce: Request = { pageSize: 0 };

/** The operations whose answers Redis may not stand by. */
function operationsAtPrimary(layout: Layout, run: Run): Readonly<Record<string, Operation>> {
  const families: readonly FamilyName[] = layout.isAlone ? [...commonFamilies, "database"] : commonFamilies;

  return {
    "read-all": { kind: "read", draw: () => allAtOnce, step },
    "scan-all": { kind: "read", draw: ({ random }): Request => ({ pageSize: random.integer(1, 5) }), step },
    create: {
      kind: "write",
      weight: 50,
      draw: (context) => (context.state.settings === null ? drawRecreation(context, layout, run) : undefined),
      step,
    },
    recreate: { kind: "write", weight: 0.2, draw: (context) => drawRecreation(context, layout, run), step },
    ...Object.fromEntries(families.flatMap(operationsOfFamily)),
    transaction: { kind: "write", weight: 2, draw: (context) => writeOf(context, drawBatch(context)), step },
    script: {
      kind: "write",
      weight: 2,
      draw(context) {
        const write = writeOf(context, drawBatch(context));
        return write && { ...write, inScript: true };
      },
      step,
    },
    // A replica that shows this marker has been connected to the primary after the trial.
    mark: { kind: "write", weight: 0, audit: ({ unique }) => [{ write: unique, commands: [] }], step },
  };
}

/** Whether the audit under way has got an answer to its `mark` that was not relied on. */
const hasLostWrites = ({ state, pending }: Context): boolean =>
  pending.some(
    ({ function: name, input }) => name === "mark" && ((input as Request).write ?? 0) > lastWriteOf(state.marker),
  );

/**
 * After a loss that Redis may have, the model goes on from the primary's keys. The audit can then still compare the
 * replicas with those, which matters most after a failover.
 */
function adoption({ databases }: Layout): Operation {
  const places = new Set(databases.flatMap((database) => keyNames.map((key) => placeOf(database, key))));

  return {
    kind: "write",
    weight: 0,
    audit: (context) => (hasLostWrites(context) ? [{ ...allAtOnce, write: context.unique }] : []),
    step(state, request: Request, seen: Answer | undefined) {
      if (seen === undefined) return step(state, request, seen);

      // No loss explains a key that the object never had.
      const keys = Object.fromEntries(Object.entries(seen.result as Keys).filter(([place]) => places.has(place)));
      return step({ ...state, keys, marker: seen.marker }, request, seen);
    },
  };
}

function modelOf(layout: Layout, run: Run): ObjectModel<Keyspace> {
  const atPrimary = Object.entries(operationsAtPrimary(layout, run)).map(([name, operation]): [string, Operation] => [
    name,
    { ...operation, isReliable: (seen: Answer, object) => isReliable(seen, object, run) },
  ]);

  const operations: Readonly<Record<string, Operation>> = {
    ...Object.fromEntries(atPrimary),
    "adopt-after-loss": adoption(layout),
    "replica-read-all": {
      kind: "replica-read",
      draw: () => allAtOnce,
      step,
      hasCaughtUp: (seen: Answer, state) => isSameMarker(state.marker, seen.marker),
    },
  };

  return {
    name: layout.name,
    objects: layout.isAlone ? 1 : run.objects,
    initial: { settings: null, keys: {}, marker: [endEntry], writtenAt: null },
    operations,
    connect: (address) => keyspaceClient(address, layout.databases, operations),
    excuse: (_problem, object) => excuseOf(object, run),
    limitations: Object.values(limitations),
    avoids: run.logsCommands ? [pendingEntryBug] : [],
  };
}

export function redisModels(
  thresholds: Thresholds,
  { appendfsync }: Pick<RedisSettings, "appendfsync">,
): readonly ObjectModel<Keyspace>[] {
  const objects = thresholds[objectsThreshold] ?? 0;
  if (objects === 0) return [];

  const run = { objects, appendfsync, logsCommands: thresholds["log-of-commands"] === 1 };
  return layouts.map((layout) => modelOf(layout, run));
}
