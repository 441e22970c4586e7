// Speaks with Minos in JSON lines, and calls the functions that you give to serve(). It needs no change.
import { createHash } from "node:crypto";
import { createInterface } from "node:readline";

/**
 * Throw this only if the operation certainly did not happen. After any other error, it may have happened ("info").
 * If your library retries, no error is certain: an earlier attempt may have taken effect.
 */
export class Refused extends Error {}

/**
 * Turns stored JSON into its value. Only null and undefined mean an absent key.
 * An empty or damaged text becomes a value that nobody has written. An error would hide it from Minos, as a failed read.
 */
export function decode(stored) {
  if (typeof stored !== "string" && !(stored instanceof Uint8Array)) return stored ?? null;

  const text = typeof stored === "string" ? stored.toWellFormed() : Buffer.from(stored).toString();
  try {
    return JSON.parse(text, (_name, value) => {
      if (value === Infinity || value === -Infinity) throw new RangeError("the number is too large");
      return value;
    });
  } catch {
    return `no JSON: ${JSON.stringify(text)}`;
  }
}

/**
 * Answers the requests of Minos until its input ends. Each of these functions may be async:
 *
 * - `connect(server)` returns a new connection. `server` has `host`, `hostname` (for TLS), `port`, `hosts` and `timeoutMs`.
 *   Its `node` is the name of its node, and `nodes` has the host of each node by its name.
 * - `close(connection)` closes it after an error. By default, that calls its `destroy`, `disconnect`, `close` or `end`.
 * - `functions` maps each name to a function `(connection, key, input)`, which returns its output.
 * - `draw(choice)` returns `{ f, input }`, and perhaps a `key`. `choice` has `random(n)`, which gives a whole number
 *   below n, and `count`, `key`, `keys` and `completed`.
 * - `settled(connection)` returns whether the system has finished its work in the background.
 * - `judge(history, check)` calls `check(holds, kind, message, ...operations)` once for each case.
 *
 * Any other field goes into the answer to `describe`, such as `reads: ["bookings"]`.
 */
export async function serve({ connect, close = closeByMethod, functions, draw, settled, judge, ...description }) {
  const taken = ["describe", "open", "draw", "settled", "judge"].find((name) => name in functions);
  if (taken !== undefined) exitWith(`"${taken}" is a request of Minos. Give your operation another name`);

  const rule = Object.entries({ draw, settled, judge }).flatMap(([name, part]) => (part ? [name] : []));
  const session = new Session(connect, close);

  function perform(request) {
    const { f, key, input } = request;
    if (f === "describe") return { protocol: 2, functions: [...Object.keys(functions), ...rule], ...description };
    if (f === "open") return session.open(request);
    if (f === "draw") return draw({ ...input, random: randomOf(input.seed) });
    if (f === "judge") return judgementOf(judge, input);
    if (f === "settled") return session.call(async (connection) => Boolean(await settled(connection)));
    return session.call((connection) => functions[f](connection, key, input));
  }

  // Standard output carries the answers, so whatever your code logs goes to the log instead.
  console.log = console.error;
  for await (const line of createInterface({ input: process.stdin })) {
    const request = JSON.parse(line);
    let answer;
    try {
      answer = { ok: (await perform(request)) ?? null };
    } catch (error) {
      if (rule.includes(request.f)) console.error(error);
      answer = error instanceof Refused ? { fail: error.message } : { info: String(error) };
    }
    const text = JSON.stringify({ id: request.id, ...answer }, requireJson);
    await new Promise((resolve) => process.stdout.write(`${text}\n`, resolve));
  }

  // The timers and sockets of a library must not keep the process alive.
  process.exit(0);
}

/** JSON.stringify would silently write null for NaN and {} for a Set, and your rule would judge those. */
function requireJson(_name, value) {
  const isOddNumber = typeof value === "bigint" || (typeof value === "number" && !Number.isFinite(value));
  const hidesContent = [Map, Set, Promise].some((kind) => value instanceof kind);
  if (isOddNumber || hidesContent)
    exitWith(`JSON cannot hold the ${value.constructor.name} in an answer. Return a string, a list or a plain object`);
  return value;
}

/** Libraries have different names for this method. Those that come first do not wait for the server. */
function closeByMethod(connection) {
  const method = ["destroy", "disconnect", "close", "end"].find((name) => typeof connection[name] === "function");
  return method && connection[method]();
}

/** Keeps one connection, and replaces it after an error. A late reply must not pass for the next one. */
class Session {
  constructor(connect, close) {
    this.connect = connect;
    this.close = close;
  }

  open({ node, nodes, hostnames = {}, ports, timeout_ms: timeoutMs }) {
    this.server = {
      node,
      nodes,
      host: nodes[node],
      hostname: hostnames[node],
      port: ports[node],
      hosts: Object.values(nodes),
      timeoutMs,
    };
    this.drop();
    return this.call(() => null);
  }

  async call(use) {
    try {
      this.connection ??= await this.connect(this.server);
    } catch (error) {
      throw new Refused(`not sent: ${String(error)}`);
    }

    try {
      return await use(this.connection);
    } catch (error) {
      // Without a host, the library chooses its nodes, and so connects again by itself.
      if (this.server.host !== undefined) this.drop();
      throw error;
    }
  }

  /** A connection that stayed open would keep its locks, and its place at the server. */
  drop() {
    const { connection } = this;
    this.connection = undefined;
    // Nothing waits for the close, because the server may be cut off.
    if (connection != null) Promise.try(this.close, connection).catch(() => undefined);
  }
}

/** Returns a function that draws whole numbers below its argument. The same seed gives the same numbers. */
function randomOf(seed) {
  let count = 0;
  return (limit) => {
    count += 1;
    return createHash("sha256").update(`${seed} ${count}`).digest().readUInt32BE() % limit;
  };
}

async function judgementOf(judge, history) {
  const judgement = { checked: 0, violations: [] };
  await judge(history, (holds, kind, message, ...operations) => {
    judgement.checked += 1;
    if (!holds) judgement.violations.push({ class: kind, message, operations: operations.map(({ index }) => index) });
  });
  return judgement;
}

/** Ends the process with the name of a TODO that is still open. */
export function fillIn(name) {
  exitWith(`fill in ${name} in minos-client.mjs`);
}

function exitWith(message) {
  console.error(message);
  process.exit(1);
}
