// Plays an application whose jobs carry only the number of an order, and checks to which ids its requests are assigned.
import { expect, test } from "vitest";
import { itemAt } from "../../../history/index.js";
import { Conversation } from "./conversation.js";
import { link, recordingTrace, resp, submittedId } from "./testing/recording-trace.js";

const int16 = (value: number): Buffer => Buffer.from([value >> 8, value & 0xff]);
const int32 = (value: number): Buffer => Buffer.from(value.toString(16).padStart(8, "0"), "hex");

function frame(type: string, ...parts: readonly (Buffer | string)[]): Buffer {
  const body = Buffer.concat(parts.map((part) => Buffer.from(part)));
  return Buffer.concat([Buffer.from(type), int32(body.length + 4), body]);
}

const valueList = (values: readonly (Buffer | string)[]): readonly (Buffer | string)[] => [
  int16(values.length),
  ...values.flatMap((value) => [int32(value.length), value]),
];

class Application {
  readonly #recorded = recordingTrace();
  readonly #database = new Conversation(this.#recorded.trace, link);
  readonly #redis = new Conversation(this.#recorded.trace, link);
  #submitted = 0;
  lastOrder = 0;
  lastJob = 0;
  readonly kinds = this.#recorded.trace.kinds.of(link);

  /** Sends a statement to PostgreSQL, and returns the ids that Minos has assigned to it. */
  query(statement: string, parameters: readonly (Buffer | string)[], ...rows: readonly (readonly string[])[]) {
    const parse = frame("P", `\0${statement}\0`, int16(0));
    const bind = frame("B", "\0\0", int16(0), ...valueList(parameters), int16(0));
    this.#database.read("caller", Buffer.concat([parse, bind, frame("S")]));
    const dataRows = rows.map((row) => frame("D", ...valueList(row)));
    this.#database.read("server", Buffer.concat([frame("1"), frame("2"), ...dataRows, frame("Z", "I")]));
    return this.#recorded.requests.at(-1)?.ids;
  }

  /** Sends a command to Redis, and returns the ids that Minos has assigned to it. */
  command(words: readonly string[], answer = "+OK\r\n") {
    this.#redis.read("caller", Buffer.from(resp(...words)));
    this.#redis.read("server", Buffer.from(answer));
    return this.#recorded.requests.at(-1)?.ids;
  }

  nextOrder() {
    const id = submittedId + this.#submitted;
    this.#submitted += 1;
    this.#recorded.trace.ids.add(id);

    this.lastOrder += 1;
    return { id, order: this.lastOrder };
  }

  insertOrder() {
    const { id, order } = this.nextOrder();
    this.query("INSERT INTO orders (mail) VALUES ($1) RETURNING id", [String(id)], [String(order)]);
    return { id, order };
  }

  /** Sends ten batches of orders with a statement that answers with their keys. Returns the ids of the last batch, and of its jobs. */
  sendBatches(statement: string, size = 5) {
    const batches = Array.from({ length: 10 }, () => {
      const batch = Array.from({ length: size }, () => this.nextOrder());
      const rows = batch.map(({ order }) => [String(order)]);
      this.query(statement, [`{${batch.map(({ id }) => id).join()}}`], ...rows);

      const assigned = batch.map(({ order }) => this.command(["LPUSH", "jobs", `{"order": ${order}}`]));
      return { ids: batch.map(({ id }) => id), assigned };
    });
    return itemAt(batches, batches.length - 1);
  }

  submit() {
    const { id, order } = this.insertOrder();
    this.lastJob += 1;
    this.query("SELECT defer_job($1)", [`{"priority": 1, "order": ${order}}`], [String(this.lastJob)]);
    return { id, order, job: this.lastJob };
  }

  /** Does a job, and returns the ids that Minos has assigned to each of its statements. */
  work({ order, job }: { readonly order: number; readonly job: number }) {
    return [
      this.query("SELECT * FROM fetch_job($1)", ["1"], [String(job), `{"order": ${order}}`]),
      this.query("UPDATE orders SET done = true WHERE id = $1", [int32(order)]),
      this.query("SELECT finish_job($1)", [int16(job)]),
    ];
  }

  doJobs(count: number): this {
    for (let left = count; left > 0; left -= 1) this.work(this.submit());
    return this;
  }
}

test("an id is followed through the number of its order, and on through that of its job", () => {
  const application = new Application();
  application.lastJob = 500;
  const submitted = application.doJobs(20).submit();

  expect(application.work(submitted)).toEqual([[submitted.id], [submitted.id], [submitted.id]]);
});

test.each(["lastOrder", "lastJob"] as const)("two counters are told apart once %s has skipped a number", (counter) => {
  const application = new Application().doJobs(30);
  application[counter] += 1;
  application.doJobs(5);

  for (let left = 30; left > 0; left -= 1) {
    const submitted = application.submit();
    expect(application.work(submitted)).toEqual([[submitted.id], [submitted.id], [submitted.id]]);
  }
});

test.each(["lastOrder", "lastJob"] as const)("two counters are told apart if %s is one ahead all along", (counter) => {
  const application = new Application();
  application[counter] += 1;
  const submitted = application.doJobs(30).submit();

  expect(application.work(submitted)).toEqual([[submitted.id], [submitted.id], [submitted.id]]);
});

test("a job that has waited behind hundreds of others is still followed", () => {
  const application = new Application();
  application.lastJob = 5_000;
  application.doJobs(20);
  const backlog = Array.from({ length: 300 }, () => application.submit());

  const assigned = backlog.map((job) => application.work(job));

  expect(assigned).toEqual(backlog.map(({ id }) => [[id], [id], [id]]));
});

test("a key is learned behind a backlog too, if a statement looks the id up by it", () => {
  const application = new Application();
  const backlog = Array.from({ length: 300 }, () => application.insertOrder());

  const assigned = backlog.slice(0, 10).map(({ id, order }) => {
    application.query("SELECT mail FROM orders WHERE id = $1", [int32(order)], [String(id)]);
    return application.query("UPDATE orders SET done = true WHERE id = $1", [int32(order)]);
  });

  expect(assigned.at(-1)).toEqual([backlog[9]?.id]);
});

test.each([
  "INSERT INTO orders (mail) SELECT unnest($1) RETURNING id",
  "INSERT INTO orders (mail) SELECT * FROM unnest($1) ON CONFLICT DO NOTHING RETURNING id",
  "INSERT INTO orders (mail) VALUES ($1), ($2), ($3), ($4), ($5) RETURNING id",
])("each row of the answer is the key of the id at the same place in %s", (statement) => {
  const { ids, assigned } = new Application().sendBatches(statement);

  expect(assigned).toEqual(ids.map((id) => [id]));
});

test("the keys of a batch of hundreds of orders are learned too", () => {
  const statement = "INSERT INTO orders (mail) SELECT unnest($1) RETURNING id";
  const application = new Application();
  application.sendBatches(statement);

  const { ids, assigned } = application.sendBatches(statement, 300);

  expect(assigned).toEqual(ids.map((id) => [id]));
});

test.each([
  "SELECT id FROM orders WHERE mail = ANY($1)",
  "INSERT INTO jobs (order_id) SELECT id FROM orders WHERE mail = ANY($1) RETURNING id",
  "INSERT INTO orders (mail) SELECT unnest($1) ORDER BY 1 DESC RETURNING id",
])("rows that may have another order than their ids give no keys, as in %s", (statement) => {
  const { assigned } = new Application().sendBatches(statement);

  expect(assigned.flat()).toEqual([]);
});

test("a request whose key is not known is still worth a fault, and does not make Minos forget its field", () => {
  const application = new Application().doJobs(20);
  const kind = "SELECT finish_job(?)";

  for (let job = 900; job < 920; job += 1) application.query("SELECT finish_job($1)", [int16(job)]);
  const submitted = application.submit();

  expect(application.kinds.isIdle({ kind, moment: "request", connection: 1, ids: [], hasData: false })).toBe(false);
  expect(application.work(submitted).at(-1)).toEqual([submitted.id]);
});

test("neither a constant nor a slow counter is taken for a key", () => {
  const application = new Application();

  const assigned = Array.from({ length: 40 }, (_, beat) =>
    application.doJobs(10).query("UPDATE workers SET beats = $1 WHERE id = $2", [String(beat + 1), "2"]),
  );

  expect(assigned.flat()).toEqual([]);
});

test("a count of the jobs is not taken for the key of the latest one", () => {
  const application = new Application();
  const count = () => application.query("SELECT total FROM statistics", [], [String(application.lastJob)]);
  count();

  const assigned = Array.from({ length: 20 }, () => {
    application.doJobs(3);
    return [count(), count(), count()];
  });

  expect(assigned.slice(1).flat(2)).toEqual([]);
});

test("a key is followed into Base64, and on to the UUID with which its job is acknowledged", () => {
  const application = new Application();
  const producer = "5f0c1a2b-0000-4000-8000-abcdefabcdef";

  const jobs = Array.from({ length: 20 }, () => {
    const { id, order } = application.insertOrder();
    const tag = `${String(order).padStart(8, "a")}-0000-4000-8000-abcdefabcdef`;
    const body = btoa(`[[${order}], {}, {"chain": null}]`);
    application.command(["LPUSH", "jobs", `{"body": "${body}", "from": "${producer}", "tag": "${tag}"}`]);
    return { id, assigned: application.command(["HDEL", "unacked", tag]) };
  });

  expect(jobs.at(-1)?.assigned).toEqual([jobs.at(-1)?.id]);
  expect(application.command(["SADD", "producers", producer])).toEqual([]);
});

const uuidOf = (number: number): string => `${String(number).padStart(8, "a")}-0000-4000-8000-abcdefabcdef`;

test("a UUID stands for the id beside which it first came, until it comes beside another", () => {
  const application = new Application();
  const first = application.nextOrder();
  const second = application.nextOrder();

  application.command(["LPUSH", "jobs", `${first.id} ${uuidOf(1)}`]);
  expect(application.command(["HDEL", "unacked", uuidOf(1)])).toEqual([first.id]);

  application.command(["LPUSH", "jobs", `${second.id} ${uuidOf(1)}`]);
  expect(application.command(["SADD", "producers", uuidOf(1)])).toEqual([]);
});

test("the whole chain of keys is followed from the third id on", () => {
  const application = new Application().doJobs(2);
  const submitted = application.submit();

  expect(application.work(submitted)).toEqual([[submitted.id], [submitted.id], [submitted.id]]);
});

test("a statement that only a recovery sends is followed at once, however old its key is, if it names the table", () => {
  const application = new Application().doJobs(5);
  const { id, order } = application.insertOrder();
  application.doJobs(200);

  const overdue = application.query(
    "UPDATE orders SET queued = now() WHERE queued < $1 RETURNING id",
    ["5"],
    [String(order)],
  );

  expect(overdue).toEqual([id]);
  expect(application.command(["RPUSH", "retries", `{"orderId": ${order}}`])).toEqual([id]);
});

test("each item of a list is followed, and an unknown one takes no neighbour's id", () => {
  const application = new Application().doJobs(5);
  const first = application.insertOrder();
  const second = application.insertOrder();

  const assigned = application.query("DELETE FROM orders WHERE id IN ($1, $2, $3)", [
    String(first.order),
    "900",
    String(second.order),
  ]);

  expect(assigned).toEqual([first.id, second.id]);
  expect(application.query("SELECT state FROM orders WHERE id = $1", ["900"])).toEqual([]);
});

test("a poll that names the last row as its bound belongs only to the id that it finds", () => {
  const application = new Application();

  const polls = Array.from({ length: 10 }, () => {
    const { id, order } = application.insertOrder();
    return {
      id,
      assigned: application.query("SELECT id FROM orders WHERE id > $1", [String(order - 1)], [String(order)]),
    };
  });

  expect(polls.at(-1)?.assigned).toEqual([polls.at(-1)?.id]);
});
