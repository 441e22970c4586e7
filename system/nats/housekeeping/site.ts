// What the tasks of this folder work on, and the requests that they share.
import type { JetStreamClient } from "@nats-io/jetstream";
import { headers, type MsgHdrs, type NatsConnection } from "@nats-io/transport-node";
import type { Random } from "../../../common/index.js";

/** A stream, as one client reaches it. */
export interface TaskSite {
  readonly connection: NatsConnection;
  readonly client: JetStreamClient;
  readonly stream: string;
  /** The subjects below this prefix belong to the stream, and hold nothing that a workload reads. */
  readonly scratchPrefix: string;
  readonly serverCount: number;
  readonly random: Random;
}

export type StreamTask = (site: TaskSite) => Promise<unknown>;

export const managerOf = ({ client }: TaskSite) => client.jetstreamManager(false);

type Fields = Readonly<Record<string, string>>;

export function headersOf(fields: Fields): MsgHdrs {
  const messageHeaders = headers();
  for (const [field, value] of Object.entries(fields)) messageHeaders.set(field, value);
  return messageHeaders;
}

/** Publishes a scratch message with these headers, and returns its sequence number. */
export async function publish(site: TaskSite, name: string, fields: Fields = {}, bytes = 0): Promise<number> {
  const subject = `${site.scratchPrefix}.${name}`;
  return (await site.client.publish(subject, name.padEnd(bytes), { headers: headersOf(fields) })).seq;
}

/** Publishes several messages at once, and returns their sequence numbers. */
export const publishMany = (site: TaskSite, name: string, count: number, bytes = 0): Promise<readonly number[]> =>
  Promise.all(Array.from({ length: count }, () => publish(site, name, {}, bytes)));
