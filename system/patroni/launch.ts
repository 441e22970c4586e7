// Starts a node. It runs Patroni, which starts PostgreSQL, and beside them a member of etcd, in which Patroni elects
// the primary.
import { existsSync, realpathSync } from "node:fs";
import { join } from "node:path";
import { scriptText } from "../../common/index.js";
import { textOf, namesIn, password, type Launch, type NodeContext } from "../../cluster/index.js";
import { shellScript } from "../common/shell-script.js";
import { memberArgs, urlOf } from "../etcd/member.js";
import { superuser } from "../postgresql/client.js";
import { thresholdParameters } from "../postgresql/admin-actions.js";
import { initdbOptions, installationOf, parameters } from "../postgresql/server.js";
import type { PatroniSettings } from "./index.js";

/** The paths of a node's programs. */
export interface Programs {
  readonly patroni: string;
  readonly postgres: string;
  readonly etcd: string;
}

/** The primary's lease in seconds: the time to live of its key in etcd. Patroni's default is 30. */
export const leaseS = 6;

/** The folders that a container image needs: Debian's Python, and the modules of OpenSSL that its packages load. */
const pythonFolders = (): readonly string[] =>
  namesIn("/usr/lib")
    .map((name) => (name.startsWith("python3") ? `/usr/lib/${name}` : `/usr/lib/${name}/ossl-modules`))
    .filter((path) => existsSync(path));

/** The folder of Python's virtual environment if this Patroni was installed from PyPI, and otherwise none. */
function virtualEnvironmentOf(patroni: string): readonly string[] {
  const folder = existsSync(patroni) ? join(realpathSync(patroni), "../..") : null;
  return folder !== null && existsSync(join(folder, "pyvenv.cfg")) ? [folder] : [];
}

export function launch(programs: Programs, settings: PatroniSettings, context: NodeContext): Launch {
  const { bin, needs } = installationOf(programs.postgres);

  const path = "patroni.yml";
  return {
    ...shellScript(
      scriptText("system/patroni/scripts/start.sh"),
      [programs.patroni, `${context.dataDirectory}/${path}`],
      [...needs, ...pythonFolders(), ...virtualEnvironmentOf(programs.patroni), programs.patroni, "curl", "sleep"],
    ),
    companions: [{ program: { kind: "executable", path: programs.etcd }, args: etcdArgs(context) }],
    environment: {
      PATRONI_SUPERUSER_USERNAME: superuser.username,
      PATRONI_SUPERUSER_PASSWORD: password,
      PATRONI_REPLICATION_USERNAME: "replicator",
      PATRONI_REPLICATION_PASSWORD: password,
      PATRONI_RESTAPI_USERNAME: "minos",
      PATRONI_RESTAPI_PASSWORD: password,
      API: urlOf(context.listenOn("api")),
      API_LOGIN: `minos:${password}`,
      ETCD: urlOf(context.listenOn("etcdClient")),
      FOUNDS: String(context.node === context.nodes[0]),
      PYTHONDONTWRITEBYTECODE: "1",
      HOME: context.dataDirectory,
      LANG: "C",
      TZ: "UTC",
    },
    // JSON is valid YAML.
    files: [{ path, content: JSON.stringify(configuration(bin, settings, context), null, 2) }],
  };
}

function configuration(bin: string, { standby }: PatroniSettings, context: NodeContext): object {
  const { node, listenOn, addressOf, dataDirectory } = context;
  const addresses = (port: string) => ({
    listen: textOf(listenOn(port)),
    connect_address: textOf(addressOf(node, port)),
  });
  const isSynchronous = standby === "synchronous";
  return {
    scope: "minos",
    name: node,
    restapi: addresses("api"),
    // Without `use_proxies`, Patroni would discover the other members of etcd, and dial them past Minos' proxies.
    etcd3: { hosts: [textOf(listenOn("etcdClient"))], use_proxies: true, username: "root", password },
    // Patroni's watchdog is switched off, because it would restart the whole machine.
    watchdog: { mode: "off" },
    bootstrap: {
      initdb: ["no-sync", ...Object.entries(initdbOptions).map(([name, value]) => ({ [name]: value }))],
      dcs: {
        ttl: leaseS,
        loop_wait: 1,
        retry_timeout: 2,
        synchronous_mode: isSynchronous,
        synchronous_mode_strict: isSynchronous,
      },
    },
    postgresql: {
      ...addresses("peer"),
      bin_dir: bin,
      data_dir: `${dataDirectory}/postgresql`,
      pg_hba: ["all", "replication"].map((database) => `host ${database} all all ${initdbOptions.auth}`),
      basebackup: [{ checkpoint: "fast" }],
      // Without a rewind, a deposed primary keeps its own timeline, and never follows the new primary.
      use_pg_rewind: true,
      remove_data_directory_on_rewind_failure: true,
      parameters: {
        ...parameters,
        ...thresholdParameters(context),
        wal_sender_timeout: `${leaseS}s`,
        wal_receiver_timeout: `${leaseS}s`,
        wal_retrieve_retry_interval: "1s",
      },
    },
  };
}

function etcdArgs(context: NodeContext): readonly string[] {
  return [
    ...memberArgs(context, { peer: "etcdPeer", clients: ["etcdClient"] }),
    // Without a pre-vote, a member that returns from a fault forces an election.
    "--pre-vote",
    // The password is random, so a costly hash would only delay each login.
    "--bcrypt-cost=4",
    "--log-level=error",
  ];
}
