// A bank of one node. It answers one line of JSON for each line that it gets.
// With `losesUpdates`, each connection keeps the balances that it has written, and computes its next
// transfer from those. That overwrites what other connections have transferred meanwhile.
import { createServer } from "node:net";
import { createInterface } from "node:readline";

const { listen, losesUpdates } = JSON.parse(process.argv[2]);
const accounts = new Map();
const balanceOf = (account) => accounts.get(account) ?? 100;

createServer((socket) => {
  const cache = new Map();
  const add = (account, amount) => {
    const balance = (cache.get(account) ?? balanceOf(account)) + amount;
    accounts.set(account, balance);
    if (losesUpdates) cache.set(account, balance);
  };
  const perform = ({ function: name, key, input }) => {
    if (name === "balances") return input.map(balanceOf);
    add(key, -input.amount);
    add(input.to, input.amount);
    return null;
  };
  createInterface({ input: socket })
    .on("line", (line) => socket.write(`${JSON.stringify(perform(JSON.parse(line)))}\n`))
    .on("error", () => socket.destroy());
  socket.on("error", () => socket.destroy());
}).listen(listen.client, () => createServer((socket) => socket.on("error", () => {}).end()).listen(listen.admin));
