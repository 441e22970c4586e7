// A node for Maelstrom's workloads echo and broadcast. It has one mistake: see docs/maelstrom.md.
const messages = new Set();
let self = "";
let neighbours = [];

function send(dest, body) {
  console.log(JSON.stringify({ src: self, dest, body }));
}

function learn(message) {
  if (messages.has(message)) return;
  messages.add(message);
  for (const node of neighbours) send(node, { type: "gossip", messages: [message] });
}

function handle({ src, body }) {
  const reply = (fields) => send(src, { type: `${body.type}_ok`, in_reply_to: body.msg_id, ...fields });
  if (body.type === "init") {
    self = body.node_id;
    reply();
  } else if (body.type === "topology") {
    neighbours = body.topology[self];
    reply();
  } else if (body.type === "broadcast") {
    learn(body.message);
    reply();
  } else if (body.type === "gossip") body.messages.forEach(learn);
  else if (body.type === "read") reply({ messages: [...messages] });
  else if (body.type === "echo") reply({ echo: body.echo });
}

// Each line of standard input is one message. A piece of input may end in the middle of a line.
let rest = "";
process.stdin.setEncoding("utf8").on("data", (text) => {
  const lines = (rest + text).split("\n");
  rest = lines.pop();
  for (const line of lines) handle(JSON.parse(line));
});
