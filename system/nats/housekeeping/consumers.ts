// The tasks that create, use, change and delete the consumers of a stream. A durable consumer is a Raft group of its own.
import { AckPolicy, DeliverPolicy, type ConsumerConfig, type ConsumerInfo } from "@nats-io/jetstream";
import { nanos } from "@nats-io/transport-node";
import { managerOf, publishMany, type StreamTask, type TaskSite } from "./site.js";

const durableName = "replicated";
const pullWithinMs = 1_000;

const durableOptions: Partial<ConsumerConfig> = {
  durable_name: durableName,
  deliver_policy: DeliverPolicy.All,
  ack_policy: AckPolicy.Explicit,
  ack_wait: nanos(pullWithinMs),
  max_deliver: 2,
};

async function durableConsumerOf(site: TaskSite): Promise<ConsumerInfo> {
  const { consumers } = await managerOf(site);
  return consumers.info(site.stream, durableName).catch(() => consumers.add(site.stream, durableOptions));
}

const fetchThrough = (info: ConsumerInfo, { client }: TaskSite) =>
  client.consumers.getConsumerFromInfo(info).fetch({ max_messages: 32, expires: pullWithinMs });

/** Acknowledges most messages. It lets some time out, and refuses others until they reach their limit of deliveries. */
const consume: StreamTask = async (site) => {
  const messages = await fetchThrough(await durableConsumerOf(site), site);
  await publishMany(site, "work", 2);

  for await (const message of messages) {
    const isRefused = message.seq % 8 === 4;
    const shallTimeOut = message.seq % 8 === 0 && !message.redelivered;
    if (isRefused) message.nak();
    else if (!shallTimeOut) message.ack();
  }
};

/** Reads the newest value of each subject, as a watcher of a bucket first does. The server removes the idle consumer. */
const readNewestValues: StreamTask = async (site) => {
  const { consumers } = await managerOf(site);
  const info = await consumers.add(site.stream, {
    deliver_policy: DeliverPolicy.LastPerSubject,
    filter_subject: `${site.scratchPrefix}.>`,
    ack_policy: AckPolicy.Explicit,
    num_replicas: site.random.pick([0, site.serverCount]),
    inactive_threshold: nanos(2 * pullWithinMs),
  });
  for await (const message of await fetchThrough(info, site)) message.ack();
};

const deposeLeader: StreamTask = ({ stream, connection }) =>
  connection.request(`$JS.API.CONSUMER.LEADER.STEPDOWN.${stream}.${durableName}`);

const recreate: StreamTask = async (site) => {
  const { consumers } = await managerOf(site);
  await consumers.delete(site.stream, durableName);
  await consume(site);
};

/** Shrinks the consumer to one replica, or lets it grow again. With 0, it has as many replicas as its stream. */
const resize: StreamTask = async (site) => {
  const { config } = await durableConsumerOf(site);
  const { consumers } = await managerOf(site);
  await consumers.update(site.stream, durableName, { num_replicas: config.num_replicas === 1 ? 0 : 1 });
};

export const consumerTasks: readonly StreamTask[] = [
  consume,
  consume,
  readNewestValues,
  deposeLeader,
  recreate,
  resize,
];
