// Tests logs, watches and the transactions of Kafka.
import type { Extension } from "../../library/extension.js";

export const extension = {
  name: "streams",
} satisfies Extension;
