// Mistake: a transaction writes the database back without checking that it is still unchanged.
import { ask, isFixed, serve, update } from "./runtime.mjs";

function perform(lists, txn) {
  const steps = txn.map(([action, key, value]) => {
    if (action === "append") lists[key] = [...(lists[key] ?? []), value];
    return [action, key, action === "r" ? (lists[key] ?? null) : value];
  });
  return [lists, { txn: steps }];
}

serve({
  async txn({ txn }) {
    if (isFixed) return update("root", {}, (lists) => perform(lists, txn));
    const { value: before = {} } = await ask("lin-kv", { type: "read", key: "root" });
    const [value, reply] = perform(before, txn);
    await ask("lin-kv", { type: "write", key: "root", value });
    return reply;
  },
});
