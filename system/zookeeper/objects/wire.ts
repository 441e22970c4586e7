// Encodes the requests for one tree, and decodes their answers into the terms of its model.
import type { JsonValue } from "../../../cluster/index.js";
import { int64, opCodes, text, type Answer, type Fields, type Request } from "../raw-session.js";
import { int32 } from "../session.js";
import { root } from "./requests.js";
import type { Create, Mode, Owner, ReadStep, Refusal, SetAcl, Stat, Step, Users, Write } from "./requests.js";

/** The leader puts a refused write into its log like any other, so these errors are answers in the order of that log. */
const refusals = new Map<number, Refusal>([
  [-101, "no node"],
  [-103, "bad version"],
  [-108, "no children for ephemerals"],
  [-110, "node exists"],
  [-111, "not empty"],
]);

/** Throws at any other error, which then counts as no answer. */
function refusalOf(errorCode: number): Refusal {
  const refusal = refusals.get(errorCode);
  if (refusal === undefined) throw new Error(`the server answered with the error code ${errorCode}`);
  return refusal;
}

export const decoded = <Output>({ errorCode, fields }: Answer, decode: (fields: Fields) => Output): Output | Refusal =>
  errorCode === 0 ? decode(fields) : refusalOf(errorCode);

/** ZooKeeper's `CreateMode` for each mode. The sequential variant has a number of its own. */
const flagsOfModes: Readonly<Record<Mode, { readonly plain: number; readonly sequential?: number }>> = {
  persistent: { plain: 0, sequential: 2 },
  ephemeral: { plain: 1, sequential: 3 },
  abandoned: { plain: 1, sequential: 3 },
  container: { plain: 4 },
  ttl: { plain: 5, sequential: 6 },
  expiring: { plain: 5, sequential: 6 },
};

/** The long TTL is the longest that ZooKeeper takes, which is 34 years. No fault moves a clock that far. */
const ttlsMs: Partial<Record<Mode, number>> = { ttl: 2 ** 40 - 1, expiring: 200 };

const allPermissions = 31;
const everybody = `${allPermissions} world anyone`;

function accessList(users: Users): Buffer {
  const entry = (scheme: string, id: string) => [int32(allPermissions), text(scheme), text(id)];
  const ofUsers = users.flatMap((user) => entry("digest", `${user}:none`));
  return Buffer.concat([int32(users.length + 1), ...entry("world", "anyone"), ...ofUsers]);
}

/** An entry that `accessList` would not have written stays whole, so that the model refuses it. */
function usersIn(fields: Fields): Users {
  const entries = fields.list(() => `${fields.int32()} ${fields.text()} ${fields.text()}`);
  const ofUsers = entries[0] === everybody ? entries.slice(1) : ["not everybody", ...entries];
  return ofUsers.map((entry) => /^31 digest (.*):none$/.exec(entry)?.[1] ?? entry);
}

/** Each step of a multi, and each answer to one, begins with its operation, whether it is the end, and an error code. */
const headerOfStep = (opCode: number, isEnd = false): Buffer =>
  Buffer.concat([int32(opCode), Buffer.of(Number(isEnd)), int32(-1)]);
const opCodeOfError = -1;

function multiRequest(opCode: number, steps: readonly Request[]): Request {
  const encoded = steps.flatMap(([opCodeOfStep, ...body]) => [headerOfStep(opCodeOfStep), ...body]);
  return [opCode, ...encoded, headerOfStep(opCodeOfError, true)];
}

function answersOfSteps<Output>(fields: Fields, decode: (opCode: number) => Output): readonly Output[] {
  const answers: Output[] = [];
  for (;;) {
    const opCode = fields.int32();
    const isEnd = fields.bytes(5).readUInt8() === 1;
    if (isEnd) return answers;
    answers.push(decode(opCode));
  }
}

const statLength = 68;
/** The offsets of the fields of a Stat that the model knows. Zxids and times lie around them. */
const statAt = { version: 32, cversion: 36, aversion: 40, owner: 44, dataLength: 52, numChildren: 56 } as const;

export const rawStatIn = (fields: Fields): Buffer => fields.bytes(statLength);

export class TreeWire {
  constructor(
    /** The full path of the tree's root. */
    private readonly rootPath: string,
    private readonly ownerOf: (sessionId: string) => Owner,
  ) {}

  fullPath(path: string): Buffer {
    return text(path === root ? this.rootPath : this.rootPath + path);
  }

  /** A path outside the tree stays whole, so that the model refuses it. */
  pathIn(fields: Fields): string {
    const path = fields.text();
    if (path === this.rootPath) return root;
    return path.startsWith(`${this.rootPath}/`) ? path.slice(this.rootPath.length) : path;
  }

  /** Encodes one of the reads that can set a watch. */
  read(opCode: number, path: string, setsWatch = false): Request {
    return [opCode, this.fullPath(path), Buffer.of(Number(setsWatch))];
  }

  statOf(bytes: Buffer): Stat {
    const sessionId = bytes.toString("hex", statAt.owner, statAt.owner + 8);
    return {
      version: bytes.readInt32BE(statAt.version),
      cversion: bytes.readInt32BE(statAt.cversion),
      aversion: bytes.readInt32BE(statAt.aversion),
      ephemeralOwner: /^0+$/.test(sessionId) ? null : this.ownerOf(sessionId),
      dataLength: bytes.readInt32BE(statAt.dataLength),
      numChildren: bytes.readInt32BE(statAt.numChildren),
    };
  }

  readonly statIn = (fields: Fields): Stat => this.statOf(rawStatIn(fields));
  readonly dataIn = (fields: Fields) => ({ data: fields.text(), stat: this.statIn(fields) });
  readonly aclIn = (fields: Fields) => ({ users: usersIn(fields), stat: this.statIn(fields) });
  readonly namesIn = (fields: Fields): readonly string[] => fields.list(() => fields.text()).toSorted();

  multiRead(steps: readonly ReadStep[]): Request {
    const reads = steps.map(({ of, path }) => this.read(of === "data" ? opCodes.getData : opCodes.getChildren, path));
    return multiRequest(opCodes.multiRead, reads);
  }

  readonly multiReadIn = (fields: Fields): JsonValue =>
    answersOfSteps(fields, (opCode) => {
      if (opCode === opCodeOfError) return refusalOf(fields.int32());
      return opCode === opCodes.getData ? this.dataIn(fields) : this.namesIn(fields);
    });

  write(write: Write): Request {
    if (write.action !== "multi") return this.#step(write, opCodes.createWithStat);

    const steps = write.steps.map((step) => this.#step(step, opCodes.create));
    return multiRequest(opCodes.multi, steps);
  }

  answerTo({ action }: Write, fields: Fields): JsonValue {
    if (action === "multi") return this.#multiIn(fields);
    if (action === "create") return { path: this.pathIn(fields), stat: this.statIn(fields) };
    return action === "delete" ? null : this.statIn(fields);
  }

  #step(step: Step | SetAcl, opCodeOfCreate: number): Request {
    if (step.action === "create") return this.#create(step, opCodeOfCreate);

    const path = this.fullPath(step.path);
    const version = int32(step.version);
    if (step.action === "set-data") return [opCodes.setData, path, text(step.data), version];
    if (step.action === "set-acl") return [opCodes.setAcl, path, accessList(step.users), version];
    return [opCodes[step.action], path, version];
  }

  #create({ path, mode, isSequential, data, users }: Create, opCode: number): Request {
    const flags = flagsOfModes[mode][isSequential ? "sequential" : "plain"];
    if (flags === undefined) throw new Error(`a ${mode} cannot be sequential`);

    const body = [this.fullPath(path), text(data), accessList(users), int32(flags)];
    const ttlMs = ttlsMs[mode];
    if (ttlMs !== undefined) return [opCodes.createTtl, ...body, int64(ttlMs.toString(16))];
    return [mode === "container" ? opCodes.createContainer : opCode, ...body];
  }

  /** If a step is refused, each step is answered with an error code, which is 0 for those before it. */
  #multiIn(fields: Fields): JsonValue {
    const answers = answersOfSteps(fields, (opCode) => {
      if (opCode === opCodeOfError) return fields.int32();
      if (opCode === opCodes.setData) return this.statIn(fields);
      if (opCode === opCodes.delete || opCode === opCodes.check) return null;

      const path = this.pathIn(fields);
      if (opCode !== opCodes.create) rawStatIn(fields);
      return path;
    });

    const refusedStep = answers.findIndex((answer) => answer !== 0);
    const errorCode = answers[refusedStep];
    return typeof errorCode === "number" ? { refusedStep, refusal: refusalOf(errorCode) } : answers;
  }
}
