// Logs of numbered messages in SQLite, and registers for the workload.
// Arguments: FOLDER HOST:PORT… The variable BUGS names the planted bugs, with commas between them:
//
//   stale-newest    a trim leaves the cache of the newest messages as it is
//   reused-number   after a start, the next number follows the newest message that is left
//   undone-trim     only the first trim since a compaction reaches the disk
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { serve } from "../json-lines.mjs";

const [folder, ...addresses] = process.argv.slice(2);
const bugs = new Set(process.env.BUGS?.split(","));

const database = new DatabaseSync(join(folder, "data.db"));
database.exec(`
  pragma journal_mode = wal;
  pragma synchronous = full;
  create table if not exists registers(name text primary key, value text);
  create table if not exists counters(log text primary key, last integer);
  create table if not exists trims(log text primary key, upto integer);
  create table if not exists messages(log text, number integer, topic text, body integer, primary key(log, number));
`);
const statements = new Map();
const prepared = (sql) => statements.getOrInsertComputed(sql, () => database.prepare(sql));
const row = (sql, ...values) => prepared(sql).get(...values);
const rows = (sql, ...values) => prepared(sql).all(...values);

function run(sql, ...values) {
  prepared(sql).run(...values);
}

/** What the server keeps in memory of each log. A trim only hides its messages, and a compaction deletes them. */
const logs = new Map();

function load(name) {
  const counted = bugs.has("reused-number")
    ? row("select max(number) as last from messages where log = ?", name)
    : row("select last from counters where log = ?", name);
  const trimmed = row("select upto from trims where log = ?", name)?.upto ?? 0;
  return { name, last: Math.max(counted?.last ?? 0, trimmed), trimmed, newestByTopic: new Map() };
}

const functionsOfLogs = {
  append(log, { topic, body }) {
    log.last += 1;
    run("insert into messages values (?, ?, ?, ?)", log.name, log.last, topic, body);
    run("insert or replace into counters values (?, ?)", log.name, log.last);
    log.newestByTopic.delete(topic);
    return log.last;
  },
  remove(log, number) {
    run("delete from messages where log = ? and number = ?", log.name, number);
    log.newestByTopic.clear();
  },
  trim(log, upto) {
    log.trimmed = Math.max(log.trimmed, Math.min(upto, log.last));
    if (bugs.has("undone-trim")) run("insert or ignore into trims values (?, ?)", log.name, log.trimmed);
    else run("insert or replace into trims values (?, ?)", log.name, log.trimmed);
    if (!bugs.has("stale-newest")) log.newestByTopic.clear();
  },
  compact(log) {
    run("delete from messages where log = ? and number <= ?", log.name, log.trimmed);
    run("delete from trims where log = ?", log.name);
  },
  newest: ({ name, trimmed, newestByTopic }, topic) =>
    newestByTopic.getOrInsertComputed(
      topic,
      () =>
        row(
          "select max(number) as number from messages where log = ? and topic = ? and number > ?",
          name,
          topic,
          trimmed,
        ).number,
    ),
  list: ({ name, trimmed }) =>
    rows("select number, topic, body from messages where log = ? and number > ? order by number", name, trimmed),
};

function perform({ function: name, key, input }) {
  if (name === "ping") return null;
  if (name === "get") return JSON.parse(row("select value from registers where name = ?", key)?.value ?? "null");
  if (name === "put") return run("insert or replace into registers values (?, ?)", key, JSON.stringify(input));

  database.exec("begin");
  const output = functionsOfLogs[name](logs.getOrInsertComputed(key, load), input);
  database.exec("commit");
  return output;
}

serve(addresses, perform);
