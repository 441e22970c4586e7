// Redis 7 with Sentinel in the catalogue.
import type { CatalogueEntry, Chosen, Settings } from "../common/entry.js";
import { printedVersion } from "../common/releases.js";
import { errors } from "./errors.js";

const settings = {
  wait: { help: "a write counts only after WAIT reports it on this many replicas", values: ["0", "1", "2"] },
  "min-replicas-to-write": {
    help: "a primary refuses writes unless this many replicas lag by at most a second",
    values: ["0", "1", "2"],
  },
  appendfsync: { help: "when a server syncs its append-only file", values: ["everysec", "always", "no"] },
} as const satisfies Settings;

export type RedisSettings = Chosen<typeof settings>;

export const entry: CatalogueEntry<typeof settings> = {
  name: "redis",
  title: "Redis with Sentinel",
  claim: {
    message: "Sentinel replaces a failed primary, and may lose acknowledged writes when it does.",
    source: "https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/",
  },
  settings,
  packages: ["ioredis"],
  errors,
  server: {
    file: "redis-server",
    versionOf: printedVersion,
    debianPackages: ["redis-server"],
    image: (version) => `redis:${version}`,
    pinnedVersion: "7.0.15",
  },
  describe: async (release, chosen) => (await import("./description.js")).describeRedis(entry, release, chosen),
};
