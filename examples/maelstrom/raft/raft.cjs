// A Raft node for the workload lin-kv. All operations go through the log. It survives kills, because it appends
// its term, vote and log to a file. It never syncs that file, so a power cut breaks it. mutate.cjs adds bugs.
const fs = require("node:fs");
const readline = require("node:readline");

const heartbeatMs = 50;
const electionMs = 200;
/** A node proposes a client's request again after this time, until it gives up. */
const retryMs = 250;
const giveUpMs = 900;
/** The most entries in one message. */
const batch = 16;
const file = "raft.jsonl";

let self, peers, majority;

// The file keeps these three.
let term = 0;
let votedFor = null;
const log = [{ term: 0 }];

let role = "follower";
let leader = null;
let deadline = 0;
let votes = new Set();
let commit = 0;
let applied = 0;
/** By peer: the next index that a leader sends it, and the last one that it is known to hold. */
const next = new Map();
const match = new Map();
const values = new Map();
/** By the id of a request: its result, and the client that waits for it here. */
const results = new Map();
const waiting = new Map();

const last = () => log.length - 1;
const send = (dest, body) => process.stdout.write(JSON.stringify({ src: self, dest, body }) + "\n");
const store = (record) => fs.appendFileSync(file, JSON.stringify(record) + "\n");
const storeVote = () => store({ term, votedFor });
const postpone = () => {
  deadline = performance.now() + electionMs * (1 + Math.random());
};

function put(at, entries) {
  store({ at, entries });
  log.length = at;
  log.push(...entries);
}

function recover() {
  if (!fs.existsSync(file)) return;
  const lines = fs.readFileSync(file, "utf8").split("\n");
  if (lines.pop() !== "") fs.writeFileSync(file, lines.map((line) => line + "\n").join(""));
  for (const record of lines.map((line) => JSON.parse(line))) {
    if (record.entries) log.splice(record.at, Infinity, ...record.entries);
    else {
      term = record.term;
      votedFor = record.votedFor;
    }
  }
}

function campaign() {
  term += 1;
  votedFor = self;
  role = "candidate";
  leader = null;
  votes = new Set([self]);
  storeVote();
  postpone();
  for (const peer of peers) send(peer, { type: "vote", term, index: last(), indexTerm: log[last()].term });
  countVotes();
}

function countVotes() {
  if (votes.size < majority) return;
  role = "leader";
  leader = self;
  console.error(`leader in term ${term}`);
  for (const peer of peers) {
    next.set(peer, log.length);
    match.set(peer, 0);
  }
  peers.forEach(replicate);
}

function replicate(peer) {
  const before = next.get(peer) - 1;
  const entries = log.slice(before + 1, before + 1 + batch);
  send(peer, { type: "append", term, before, beforeTerm: log[before].term, entries, commit });
}

function advance() {
  const held = [last(), ...match.values()].sort((a, b) => b - a)[majority - 1];
  if (held > commit && log[held]?.term === term) commit = held;
  apply();
}

function execute({ type, key, value, from, to }) {
  if (type !== "write" && !values.has(key)) return { type: "error", code: 20, text: "no such key" };
  if (type === "read") return { type: "read_ok", value: values.get(key) };
  if (type === "cas" && values.get(key) !== from) return { type: "error", code: 22, text: "another value" };
  values.set(key, type === "cas" ? to : value);
  return { type: `${type}_ok` };
}

function apply() {
  while (applied < Math.min(commit, last())) {
    const { id, via, request } = log[++applied];
    if (!results.has(id)) results.set(id, execute(request));
    if (role === "leader") answer(via, id, results.get(id));
  }
}

function answer(via, id, result) {
  if (via !== self) return send(via, { type: "result", id, result });
  const open = waiting.get(id);
  if (waiting.delete(id)) send(open.client, { ...result, in_reply_to: open.request.msg_id });
}

function submit(id) {
  const open = waiting.get(id);
  open.triedAt = performance.now();
  if (role === "leader") handlers.propose(self, { id, request: open.request });
  else if (leader !== null) send(leader, { type: "propose", id, request: open.request });
}

function ask(client, request) {
  const id = `${client} ${request.msg_id}`;
  waiting.set(id, { client, request, askedAt: performance.now() });
  submit(id);
}

function tick() {
  const now = performance.now();
  if (role !== "leader" && now > deadline) campaign();
  for (const [id, open] of waiting) {
    if (now - open.askedAt > giveUpMs) answer(self, id, { type: "error", code: 13, text: "no definite answer" });
    else if (now - open.triedAt > retryMs) submit(id);
  }
}

const handlers = {
  init(src, body) {
    self = body.node_id;
    peers = body.node_ids.filter((node) => node !== self);
    majority = Math.floor(body.node_ids.length / 2) + 1;
    recover();
    postpone();
    setInterval(tick, 10);
    setInterval(() => role === "leader" && peers.forEach(replicate), heartbeatMs);
    send(src, { type: "init_ok", in_reply_to: body.msg_id });
  },
  read: ask,
  write: ask,
  cas: ask,
  result: (_, { id, result }) => answer(self, id, result),
  propose(via, { id, request }) {
    if (role !== "leader") return;
    put(log.length, [{ term, id, via, request }]);
    peers.forEach(replicate);
    advance();
  },
  vote(src, body) {
    const own = log[last()].term;
    const upToDate = body.indexTerm > own || (body.indexTerm === own && body.index >= last());
    const granted = body.term === term && (votedFor === null || votedFor === src) && upToDate;
    if (granted) {
      votedFor = src;
      storeVote();
      postpone();
    }
    send(src, { type: "voted", term, granted });
  },
  voted(src, body) {
    if (role !== "candidate" || body.term !== term || !body.granted) return;
    votes.add(src);
    countVotes();
  },
  append(src, body) {
    const { before, entries } = body;
    if (body.term < term) return send(src, { type: "appended", term, asked: body.term, ok: false, index: 0 });
    role = "follower";
    leader = src;
    postpone();
    if (log[before]?.term !== body.beforeTerm) {
      const index = Math.max(0, Math.min(last(), before - batch));
      return send(src, { type: "appended", term, asked: body.term, ok: false, index });
    }
    const fresh = entries.findIndex((entry, at) => log[before + 1 + at]?.term !== entry.term);
    if (fresh >= 0) put(before + 1 + fresh, entries.slice(fresh));
    commit = Math.max(commit, Math.min(body.commit, before + entries.length));
    apply();
    send(src, { type: "appended", term, asked: body.term, ok: true, index: before + entries.length });
  },
  appended(src, body) {
    if (role !== "leader" || body.asked !== term) return;
    const was = next.get(src);
    if (body.ok) {
      match.set(src, Math.max(match.get(src), body.index));
      next.set(src, Math.min(match.get(src), last()) + 1);
      advance();
    } else next.set(src, Math.min(was, body.index + 1));
    if (next.get(src) !== was && (!body.ok || last() - next.get(src) >= batch)) replicate(src);
  },
};

readline.createInterface({ input: process.stdin }).on("line", (line) => {
  const { src, body } = JSON.parse(line);
  if (body.term > term) {
    if (role === "leader") postpone();
    term = body.term;
    votedFor = null;
    role = "follower";
    leader = null;
    storeVote();
  }
  handlers[body.type](src, body);
});
