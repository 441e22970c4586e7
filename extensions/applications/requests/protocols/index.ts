// The protocols whose requests Minos can name. It tells them by the first bytes of a connection, and not by the port.
import { amqp } from "./amqp.js";
import { http } from "./http.js";
import { http2 } from "./http2.js";
import { mongodb } from "./mongodb.js";
import { mysql } from "./mysql.js";
import { nats } from "./nats.js";
import { postgresql } from "./postgresql.js";
import type { Protocol, Side } from "./protocol.js";
import { redis } from "./redis.js";

const protocols: readonly Protocol[] = [http2, http, redis, amqp, nats, mongodb, mysql, postgresql];

export const protocolOf = (bytes: Buffer, side: Side): Protocol | undefined =>
  protocols.find((protocol) => protocol.recognises(bytes, side));
