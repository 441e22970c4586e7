// The commands for streams, with one consumer group. A primary rewrites XADD with the id that it has chosen, an
// approximate trimming into an exact one, and XREADGROUP into claims.
import type { Stream, StreamEntry } from "../state.js";
import { onlyKey, Refusal, type Databases, type Family, type Supply } from "./rule.js";

export const groupName = "workers";

const newStream: Stream = { entries: [], lastId: "0-0", group: null };

const streamAt = (databases: Databases, key: string): Stream => databases.read(key, "stream") ?? newStream;

function partsOf(id: string): { readonly time: number; readonly sequence: number } {
  const [time, sequence] = id.split("-");
  return { time: Number(time), sequence: Number(sequence) };
}

const byId = (first: string, second: string): number =>
  partsOf(first).time - partsOf(second).time || partsOf(first).sequence - partsOf(second).sequence;

const drawnStream = ({ entry }: Supply): Stream => (entry?.type === "stream" ? (entry.content as Stream) : newStream);

function drawId(supply: Supply): string {
  const { entries, lastId } = drawnStream(supply);
  return supply.random.pick([lastId, ...entries.map(([id]) => id)]);
}

function drawTrimming(supply: Supply): string {
  const { random } = supply;
  const limit = random.chance(0.7) ? `MAXLEN ? ${random.integer(0, 8)}` : `MINID ? ${drawId(supply)}`;
  return limit.replace("?", random.pick(["=", "~"]));
}

/** With `~`, Redis may keep more entries than the limit allows. */
function trimmed(databases: Databases, entries: readonly StreamEntry[], trimming: readonly string[]) {
  const [strategy, precision, limit = ""] = trimming;
  if (strategy === undefined) return entries;

  const excess =
    strategy === "MAXLEN"
      ? Math.max(0, entries.length - Number(limit))
      : entries.filter(([id]) => byId(id, limit) < 0).length;
  const allCounts = Array.from({ length: excess + 1 }, (_, count) => count);
  return entries.slice(precision === "~" ? databases.choose(allCounts) : excess);
}

/** Returns how many entries have been removed. */
function keepOnly(databases: Databases, key: string, entries: readonly StreamEntry[]): number {
  const stream = streamAt(databases, key);
  if (stream !== newStream) databases.write(key, "stream", { ...stream, entries });
  return stream.entries.length - entries.length;
}

export const streams: Family = {
  writes: {
    // The time of an id is given, because the model could not know the clock's for a write that got no answer.
    XADD: {
      weight: 5,
      grows: true,
      choiceShownBy: "XLEN",
      draw(supply) {
        const { key, member, value, random } = supply;
        const time = Math.max(1, partsOf(drawnStream(supply).lastId).time + random.integer(0, 1));
        return `${key} ${random.chance(0.4) ? drawTrimming(supply) : ""} ${time}-* ${member()} ${value}`;
      },
      apply(databases, key, ...words) {
        const stream = streamAt(databases, key);
        const last = partsOf(stream.lastId);
        const { time } = partsOf(words.at(-3) ?? "");
        if (time < last.time) throw new Refusal("ERR");

        const id = `${time}-${time === last.time ? last.sequence + 1 : 0}`;
        const entries = trimmed(databases, [...stream.entries, [id, words.slice(-2)]], words.slice(0, -3));
        databases.write(key, "stream", { ...stream, entries, lastId: id });
        return id;
      },
    },
    XTRIM: {
      choiceShownBy: "XLEN",
      draw: (supply) => `${supply.key} ${drawTrimming(supply)}`,
      apply: (databases, key, ...trimming) =>
        keepOnly(databases, key, trimmed(databases, streamAt(databases, key).entries, trimming)),
    },
    XDEL: {
      draw: (supply) => `${supply.key} ${drawId(supply)}`,
      apply(databases, key, deletedId) {
        const rest = streamAt(databases, key).entries.filter(([id]) => id !== deletedId);
        return keepOnly(databases, key, rest);
      },
    },
    XGROUP: {
      draw: ({ key, random }) =>
        random.chance(0.8) ? `CREATE ${key} ${groupName} 0-0 MKSTREAM` : `DESTROY ${key} ${groupName}`,
      apply(databases, action, key) {
        const stream = streamAt(databases, key);
        if (action === "DESTROY") {
          if (stream === newStream) throw new Refusal("ERR");

          databases.write(key, "stream", { ...stream, group: null });
          return Number(stream.group !== null);
        }
        if (stream.group !== null) throw new Refusal("BUSYGROUP");

        databases.write(key, "stream", { ...stream, group: { deliveredId: "0-0", pendingIds: [] } });
        return "OK";
      },
    },
    XREADGROUP: {
      weight: 2,
      draw: ({ key, random, acknowledges }) =>
        `GROUP ${groupName} worker COUNT ${random.integer(1, 2)} ${acknowledges ? "" : "NOACK"} STREAMS ${key} >`,
      apply(databases, ...words) {
        const key = words.at(-2) ?? "";
        const stream = streamAt(databases, key);
        const { group } = stream;
        if (group === null) throw new Refusal("NOGROUP");

        const count = Number(words[words.indexOf("COUNT") + 1]);
        const delivered = stream.entries.filter(([id]) => byId(id, group.deliveredId) > 0).slice(0, count);
        const ids = delivered.map(([id]) => id);
        const deliveredId = ids.at(-1);
        if (deliveredId === undefined) return null;

        const pendingIds = words.includes("NOACK") ? group.pendingIds : [...group.pendingIds, ...ids];
        databases.write(key, "stream", { ...stream, group: { deliveredId, pendingIds } });
        return [[key, delivered]];
      },
    },
    XACK: {
      draw(supply) {
        const pendingIds = drawnStream(supply).group?.pendingIds ?? [];
        return `${supply.key} ${groupName} ${supply.random.pick([drawId(supply), ...pendingIds])}`;
      },
      apply(databases, key, _group, acknowledgedId) {
        const stream = streamAt(databases, key);
        const { group } = stream;
        if (group?.pendingIds.includes(acknowledgedId) !== true) return 0;

        const pendingIds = group.pendingIds.filter((id) => id !== acknowledgedId);
        databases.write(key, "stream", { ...stream, group: { ...group, pendingIds } });
        return 1;
      },
    },
  },
  reads: {
    XRANGE: {
      draw: (supply) => `${supply.key} ${drawId(supply)} +`,
      apply: (databases, key, start) => streamAt(databases, key).entries.filter(([id]) => byId(id, start) >= 0),
    },
    XREVRANGE: {
      draw: ({ key, random }) => `${key} + - COUNT ${random.integer(1, 5)}`,
      apply: (databases, key, _end, _start, _option, count) =>
        streamAt(databases, key).entries.toReversed().slice(0, Number(count)),
    },
    XLEN: { draw: onlyKey, apply: (databases, key) => streamAt(databases, key).entries.length },
  },
};
