// Where the files of an installed RabbitMQ are.
import { realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { orElse } from "../../common/index.js";
import { namesIn } from "../../cluster/index.js";

export const serverScript = "rabbitmq-server";

/**
 * Finds the folder with `sbin` and `plugins` from the path of the command. Debian's command is a link to a wrapper that
 * needs root, but the wrapper's folder has a link to the real script.
 */
export function homeOf(path: string): string {
  return dirname(dirname(realpathSync(join(dirname(realpathSync(path)), serverScript))));
}

/** Reads the version from a folder's name, because the script has no option that prints it. */
export function versionOf(path: string): string | null {
  const plugins = orElse([], () => namesIn(join(homeOf(path), "plugins")));
  return /^rabbit-(\d+\.\d+\.\d+)/m.exec(plugins.join("\n"))?.[1] ?? null;
}
