// Where the files of an installed RabbitMQ are.
import { realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { orElse } from "../../common/index.js";
import { namesIn } from "../../cluster/index.js";

export const serverScript = "rabbitmq-server";

/**
 * The folder with `sbin` and `plugins`.
 * Debian's command links to a wrapper that needs root. A link to the real script is beside that.
 */
export function homeOf(path: string): string {
  return dirname(dirname(realpathSync(join(dirname(realpathSync(path)), serverScript))));
}

/** Reads the version from a folder's name, because the script has no option that prints it. */
export function versionOf(path: string): string | null {
  const plugins = orElse([], () => namesIn(join(homeOf(path), "plugins")));
  return /^rabbit-(\d+\.\d+\.\d+)/m.exec(plugins.join("\n"))?.[1] ?? null;
}
