// Describes chatter.js to Minos. The status of a node says what it has heard.
import { fileURLToPath } from "node:url";
import type { System } from "../../../cluster/index.js";
import { tinySystem } from "../../../test/tiny-system/description.js";

export type Heard = Readonly<Record<"datagrams" | "bytes" | "sendErrors", number>>;

export const chatter: System = {
  ...tinySystem(),
  ports: { client: 5002, peer: 5001, admin: 5002 },
  launch: ({ peers }) => ({
    program: { kind: "node", directory: fileURLToPath(new URL("../testing", import.meta.url)), entry: "chatter.js" },
    args: [...peers.keys()],
    environment: {},
    files: [],
  }),
  status: async ({ host, port }, signal, { node }) => {
    const answer = await fetch(`http://${host}:${port}`, { signal, headers: { connection: "close" } });
    return { node, ready: true, groups: [], extra: (await answer.json()) as Heard };
  },
};
