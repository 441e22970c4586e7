// What the name of a service or of its image says about its job. Of particular products, Minos knows only the names:
// those of the usual databases and queues, and those of the tools that developers run beside them.

/** Makes a pattern that matches any word of a list. Each word is a pattern, in which `*` stands for any letters. */
export function anyOf(list: string): RegExp {
  const alternatives = list.replaceAll(/\s+/g, "|").replaceAll("*", "\\w*");
  return new RegExp(`\\b(?:${alternatives})\\b`);
}

const datastoreProducts = `postgres postgresql postgis pgvector pgvecto-rs pgautoupgrade timescaledb mysql mariadb percona
  mssql cockroach mongo mongodb couchdb cassandra scylla neo4j clickhouse influxdb redis redis-stack valkey keydb dragonfly
  memcached rabbitmq kafka redpanda nats pulsar activemq mosquitto eclipse-mosquitto elasticsearch opensearch solr
  meilisearch typesense qdrant weaviate minio localstack azurite`;
const monitorProducts = `adminer *exporter *insight pushgateway prometheus grafana kibana jaeger zipkin loki promtail tempo
  otel opentelemetry cadvisor flower kafdrop akhq kowl pgweb pghero dbgate cloudbeaver asynqmon portainer karma dozzle swagger`;
const balancerProducts = "lb *balancer *bouncer pooler pgcat odyssey maxscale haproxy nginx traefik envoy caddy";

/** The words that are typical of the name of each kind of service. */
const typicalWords = {
  job: anyOf(`*init initiali[sz]er? setup bootstrap seed(?:er)? migrat* creat* configur* provision* gen tests?$
    client cli mc shell tools? toolbox bench* workload loadgen`),
  monitor: anyOf(`dashboards? (?:web|g)?ui console *admin adminer *explorer *navigator *insight browser viewer studio
    monitor* metrics alert* tracing ${monitorProducts}`),
  // An application may be called `alerts` or `car-pool`. These words are those of tools only, or say for which database one is.
  plainTool: anyOf(`${monitorProducts} ${balancerProducts} ${datastoreProducts} alertmanager *proxy* db database sql pg*
    php*admin`),
  // These words also occur in the names of servers, so they mean a console only if the service is placed like one.
  console: anyOf("manager management commander express board center web"),
  // A system under test may itself be a monitor. These words tell the pages in front of it from that system.
  viewer: anyOf("dashboards? (?:web|g)?ui console *explorer browser viewer grafana kibana karma"),
  // These stand in for an outside service, such as a mail server.
  mock: anyOf("mailhog mailpit maildev mailcatcher mailcrab inbucket smtp *mock* moto stub fake"),
  // These help to develop or to operate a system.
  helper: anyOf("watchtower autoheal certbot letsencrypt playwright cypress selenium ngrok cloudflared docs"),
  operator: anyOf("operator controller.manager"),
  // These exercise a system or help to look into it, even if they have a port.
  tool: anyOf("*tools? toolset toolbox debug load.?gen* load.?test* locust canary"),
  pages: anyOf("front frontend spa portal static assets"),
  backup: anyOf("*backups?"),
  frontEnd: anyOf("front frontend spa"),
  // A service with one of these names may be a front end, or the whole application.
  website: anyOf("webapp web www site client"),
  background: anyOf(`*workers? *consumers? *scheduler cron* beat clock housekeeping sidekiq celery* queue jobs? tasks?
    async relay runner processor`),
  balancer: anyOf(`routers? *pool ${balancerProducts}`),
  proxy: anyOf("*proxy*"),
  gateway: anyOf("gateway gw *proxy* api s3* front*"),
  coordinator: anyOf(`zk zoo (?:zoo)?keeper etcd consul pd controller *coord coordinator manager meta* config*
    discovery *lookup* sentinel arbiter witness`),
  // A service with one of these names may also take the requests of clients and pass them on.
  dispatcher: anyOf("coordinator controller"),
  storage: anyOf("volume *storage* data datanode shard*"),
  follower: anyOf("replica slave standby follower worker"),
};
export type ServiceKind = keyof typeof typicalWords;

/** Matches the bare name of the image of a well-known database, queue, cache or object store. */
const datastoreImages = new RegExp(`^(?:cp-)?(?:${datastoreProducts.replaceAll(/\s+/g, "|")})(?:-server|-oss|-ha)?$`);
/** Matches the name of a service that is a database, whatever its image is. */
const databaseNames = /^(?:db|database|postgres(?:ql)?|mysql|mariadb|mongo(?:db)?|redis|rabbitmq)$/;

/** The parts around the bare name of an image, as in `registry.example/team/etcd:v3.5`. */
const registryAndTag = /.*\/|[:@].*/g;

/** Reduces a text to lower-case words with spaces between them. Digits separate words too, except in `s3`. */
export const wordsIn = (text: string): string => (text.toLowerCase().match(/s3[a-z]*|[a-z]+/g) ?? []).join(" ");

/** Returns the name of an image without its registry and its tag. */
export const bareImageOf = (image = ""): string => image.replace(/@.*/, "").replaceAll(registryAndTag, "");

/** Whether an image is named like an add-on of another, as `redis-sentinel` is of `redis`. */
export const isImageNamedAfter = (image: string, other: string): boolean =>
  bareImageOf(image).startsWith(`${bareImageOf(other)}-`);

/** Whether a service is a well-known database, queue, cache or object store. */
export const isDatastore = (name: string, image: string | undefined): boolean =>
  datastoreImages.test(bareImageOf(image)) || databaseNames.test(name);

const datastoreUrl =
  /\b(?:postgres(?:ql)?|mysql|mongodb|rediss?|amqps?)(?:\+\w+)?:\/\/|\.[a-z]+:(?:3306|5432|6379|27017)\b/;
const datastoreVariable = /(?:\b|_)(?:DATABASE|DB|POSTGRES(?:QL)?|PG|MYSQL|MONGO(?:DB)?|REDIS)_?(?:HOST|UR[LI]|DSN)/;

/** Whether a text has the address of a well-known database or queue, or the name of a variable for one. */
export const mentionsDatastore = (text: string): boolean => datastoreUrl.test(text) || datastoreVariable.test(text);

/** Whether a name has a word that is typical of one of these kinds. */
export const isNamedLike = (name: string, ...kinds: readonly ServiceKind[]): boolean =>
  kinds.some((kind) => typicalWords[kind].test(wordsIn(name)));

/** Whether a service is named like one that calls all nodes for a reason of its own, as a balancer or a monitor does. */
export const isUsualCaller = (name: string, image: string | undefined): boolean =>
  [name, bareImageOf(image)].some((text) => isNamedLike(text, "balancer", "gateway", "monitor", "operator", "tool"));
