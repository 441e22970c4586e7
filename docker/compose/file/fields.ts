// Says for each field of the Compose Specification what it can do outside a run.
//
// A field is harmless, or Minos replaces it by something private, or some of its values need a consent. A field that
// these tables lack is refused by its name, because a later release of Compose may give it any power. safety.ts applies
// the tables to each container of a run, and to the networks, volumes, secrets and configs that it uses.
//
// "Harmless" assumes that the project is sealed. For example, `dns` and `extra_hosts` may name any address, because the
// containers cannot reach it.
import { isConfinedCapability } from "./capabilities.js";
import { hostPathOf, isSocketOrDevice, realPathOf, waysOutOf } from "./host-paths.js";
import { unescapeDollars, type Model, type Mount } from "./model.js";

/** The values of `--allow` and of `x-minos.allow`. */
export const allowances = [
  "external-volumes",
  "sockets-and-devices",
  "external-networks",
  "host-network",
  "host-access",
  "published-ports",
] as const;
export type Allowance = (typeof allowances)[number];

/** What a rule objects to in the value of a field. */
export interface Objection {
  /** The consent with which the user accepts the risk, or null if none can. */
  readonly needs: Allowance | null;
  /** The value, or the part of it, that is at fault. */
  readonly value: string;
}

export type Check = (value: unknown, model: Model) => readonly Objection[];

/**
 * How a field is judged:
 * - `harmless`: it acts only inside the run, whatever its value.
 * - `replaced`: containers.ts, isolate.ts, project.ts or derive.ts drop it, or put something private in its place.
 * - `check` judges its value, or each item if it is a list.
 * - `fields` judges the fields of its value, or of each item. `entries` does so for each value of a map.
 * - `names` is the top-level section whose entries the field refers to, which are judged with it.
 */
export type Rule =
  | "harmless"
  | "replaced"
  | { readonly check?: Check; readonly fields?: Table; readonly entries?: Table; readonly names?: Section };
export type Table = Readonly<Record<string, Rule>>;
export type Section = "networks" | "volumes" | "secrets" | "configs";

const all = (rule: Rule, fields: string): Table => Object.fromEntries(fields.split(/\s+/).map((name) => [name, rule]));
const harmless = (fields: string): Table => all("harmless", fields);
const replaced = (fields: string): Table => all("replaced", fields);
const textOf = (value: unknown): string => (typeof value === "string" ? value : JSON.stringify(value));

/** Returns the rule by which each value needs a consent, except `false` and the values that `isHarmless` accepts. */
const needs = (consent: Allowance | null, isHarmless: (text: string) => boolean = () => false): Rule => ({
  check: (value) => (value === false || isHarmless(textOf(value)) ? [] : [{ needs: consent, value: textOf(value) }]),
});
const matching = (pattern: RegExp) => (text: string) => pattern.test(text);

/** Matches the modes of a namespace that belongs to the container itself, or to another service of the project. */
const ownNamespace = /^(?:|none|private|shareable|service:.*)$/;

/**
 * Returns the rule for the mode of a namespace. `consents` has the consent for each kind of mode, such as `host`, and
 * `otherwise` that for all other modes, which name something that exists before the run.
 */
const namespace = (
  otherwise: Allowance,
  consents: Readonly<Record<string, Allowance>> = {},
  ownModes = ownNamespace,
): Rule => ({
  check(value) {
    const mode = textOf(value);
    const consent = Object.entries(consents).find(([kind]) => kind === mode)?.[1] ?? otherwise;
    return ownModes.test(mode) ? [] : [{ needs: consent, value: mode }];
  },
});

/** isolate.ts has put copies in place of the folders that hold sockets, so only a mount of the thing itself is left. */
const checkMount: Check = (value, model) => {
  const mount = value as Mount;
  const path = hostPathOf(mount, model);
  return path !== null && isSocketOrDevice(path, mount) ? [{ needs: "sockets-and-devices", value: path }] : [];
};

/** Compose mounts the file of a secret or a config, which may also be a socket or a folder. */
const checkContentFile: Check = (value) => {
  const path = realPathOf(unescapeDollars(textOf(value)));
  const isSpecial = path !== "/dev/null" && isSocketOrDevice(path, { read_only: true });
  const found = isSpecial ? [path] : waysOutOf(path).flatMap(({ socket }) => socket ?? []);
  return found.map((special) => ({ needs: "sockets-and-devices", value: special }));
};

const mount: Table = {
  ...harmless("target read_only consistency"),
  ...replaced("source"),
  type: needs("external-volumes", matching(/^(?:bind|volume|tmpfs|image)$/)),
  bind: {
    fields: {
      ...replaced("create_host_path selinux"),
      propagation: needs("host-access", matching(/^r?(?:private|slave)$/)),
      recursive: needs("host-access", matching(/^(?:enabled|disabled|readonly)$/)),
    },
  },
  volume: { fields: harmless("labels nocopy subpath") },
  tmpfs: { fields: harmless("size mode") },
  image: { fields: harmless("subpath") },
};

/** A build is the one that `docker compose build` makes. It gets no load and no faults, so it keeps its network. */
const build: Table = {
  ...harmless(`context additional_contexts dockerfile dockerfile_inline args labels target platforms pull no_cache
    no_cache_filter cache_from provenance sbom network extra_hosts ssh secrets shm_size ulimits isolation`),
  ...replaced("tags cache_to"),
  privileged: needs("host-access"),
  entitlements: needs("host-access", matching(/^network\.host$/)),
};

const limits: Table = {
  ...harmless("cpus memory pids generic_resources"),
  devices: needs("sockets-and-devices"),
};

const deploy: Table = {
  ...harmless("mode endpoint_mode labels placement restart_policy rollback_config update_config"),
  ...replaced("replicas"),
  resources: { fields: { limits: { fields: limits }, reservations: { fields: limits } } },
};

const hook: Table = { ...harmless("command user working_dir environment"), privileged: needs("host-access") };
const contentMount: Table = harmless("source target uid gid mode");

/** The fields of a service, and of a step of `pre_start`. */
export const containerFields: Table = {
  // What runs, and when.
  ...harmless(`image platform pull_policy pull_refresh_after command entrypoint environment env_file working_dir user
    group_add umask init read_only stdin_open tty attach annotations isolation healthcheck depends_on restart stop_signal
    stop_grace_period extends develop`),
  ...replaced("container_name labels label_file logging scale profiles pre_start"),
  build: { fields: build },
  deploy: { fields: deploy },
  post_start: { fields: hook },
  pre_stop: { fields: hook },
  // A provider is a program on this machine that creates the service elsewhere, for example in a cloud.
  provider: needs(null),
  // Compose lets the model runner of this machine download and serve a model.
  models: needs("host-access"),

  // Limits. The runtime itself refuses each sysctl that does not belong to a namespace of the container.
  ...harmless(`cpus cpuset cpu_count cpu_percent cpu_period cpu_quota cpu_shares cpu_rt_period cpu_rt_runtime mem_limit
    mem_reservation mem_swappiness memswap_limit oom_score_adj pids_limit shm_size blkio_config storage_opt ulimits sysctls`),
  oom_kill_disable: needs("host-access"),
  cgroup_parent: needs("host-access"),

  // Rights.
  ...harmless("cap_drop"),
  cap_add: needs("host-access", isConfinedCapability),
  privileged: needs("host-access"),
  // Without a profile of seccomp, AppArmor or SELinux, a container still has only its capabilities and its namespaces.
  security_opt: needs("host-access", matching(/^(?:no-new-privileges|seccomp|apparmor|label)(?:[:=]|$)/)),
  runtime: needs("host-access", matching(/^(?:runc|crun)$/)),
  credential_spec: needs("host-access"),
  ...all(namespace("host-access"), "pid uts cgroup userns_mode"),
  // The IPC namespace of another container comes with its /dev/shm.
  ipc: namespace("external-volumes", { host: "host-access" }),

  // Files and devices.
  ...harmless("tmpfs"),
  volumes: { check: checkMount, fields: mount, names: "volumes" },
  volumes_from: needs("external-volumes", (lender) => !lender.startsWith("container:")),
  secrets: { fields: contentMount, names: "secrets" },
  configs: { fields: contentMount, names: "configs" },
  ...all(needs("sockets-and-devices"), "devices device_cgroup_rules gpus use_api_socket"),

  // Networks.
  ...harmless("hostname domainname mac_address dns dns_opt dns_search extra_hosts expose"),
  ...replaced("ports links"),
  networks: {
    entries:
      harmless(`aliases use_service_name_alias interface_name ipv4_address ipv6_address link_local_ips mac_address
      driver_opts priority gw_priority`),
    names: "networks",
  },
  // `bridge` and `default` mean the engine's own network, which all containers of this machine share. Any other word, even
  // `private`, is the name of a network.
  network_mode: namespace(
    "external-networks",
    { host: "host-network", bridge: "host-access", default: "host-access" },
    /^(?:none|service:.*)$/,
  ),
  external_links: needs("external-networks"),
};

/** Matches the options of a bridge that open no way out of it. derive.ts drops the name. */
const confinedBridgeOption =
  /^com\.docker\.network\.(?:driver\.mtu|container_iface_prefix|enable_ipv6|bridge\.(?:name|enable_icc|enable_ip_masquerade|host_binding_ipv4))$/;

const content: Table = {
  ...harmless("name labels environment content"),
  file: { check: checkContentFile },
  external: needs("external-volumes"),
  ...all(needs("host-access"), "driver driver_opts template_driver"),
};

/** The fields of the entries of each top-level section. isolate.ts has replaced the external ones that it can. */
export const sectionFields: Readonly<Record<Section, Table>> = {
  networks: {
    ...harmless("internal attachable enable_ipv4 enable_ipv6 labels"),
    ...replaced("name"),
    external: needs("external-networks"),
    driver: needs("external-networks", matching(/^bridge$/)),
    driver_opts: {
      check: (options) =>
        Object.keys(options as object)
          .filter((name) => !confinedBridgeOption.test(name))
          .map((name) => ({ needs: "external-networks", value: name })),
    },
    ipam: { fields: { ...harmless("config options"), driver: needs("external-networks", matching(/^default$/)) } },
  },
  volumes: { ...harmless("labels"), ...replaced("name external driver driver_opts") },
  secrets: content,
  configs: content,
};

/** The top-level fields. The entries of a section, and the models, count only where a container uses them. */
export const topLevelFields: Table = {
  ...harmless("version include services networks volumes secrets configs models"),
  ...replaced("name jobs"),
};
