// Mistake: a node reads a log and writes it back, and another may append in between.
import { ask, isFixed, serve, update } from "./runtime.mjs";

const read = async (key, empty) => (await ask("lin-kv", { type: "read", key })).value ?? empty;
const forEach = async (entries, work) => Object.fromEntries(await Promise.all(entries.map(work)));

serve({
  async send({ key, msg }) {
    if (isFixed) return update(`log ${key}`, [], (log) => [[...log, msg], { offset: log.length }]);
    const log = await read(`log ${key}`, []);
    await ask("lin-kv", { type: "write", key: `log ${key}`, value: [...log, msg] });
    return { offset: log.length };
  },
  async poll({ offsets }) {
    const from = async ([key, first]) => [key, [...(await read(`log ${key}`, [])).entries()].slice(first)];
    return { msgs: await forEach(Object.entries(offsets), from) };
  },
  async commit_offsets({ offsets }) {
    for (const [key, value] of Object.entries(offsets))
      await ask("lin-kv", { type: "write", key: `done ${key}`, value });
  },
  async list_committed_offsets({ keys }) {
    return { offsets: await forEach(keys, async (key) => [key, await read(`done ${key}`, 0)]) };
  },
});
