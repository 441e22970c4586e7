// minos serve: starts a local web server on which the user can browse the stored runs, until Ctrl-C.
import { once } from "node:events";
import { existsSync } from "node:fs";
import type { Command } from "commander";
import { serveResults } from "../../campaign/index.js";
import { UsageError } from "../../common/index.js";
import type { Session } from "../cli.js";
import { numberOption, assertResultsFolder, resultsOption } from "../options.js";
import { interruptible } from "../interrupt.js";

export function registerServe(command: Command, session: Session): void {
  command
    .description(
      "Start a web server on which you can browse the stored runs, campaigns and violations. It listens on 127.0.0.1, so only this machine can reach it.",
    )
    .addOption(resultsOption())
    .addOption(
      numberOption("--port <n>", "The port to listen on. With 0, Minos takes any free port.", [0, 65_535], 4480),
    )
    .option("--json", "Print the server's address as a JSON document.")
    .action(async (options: { readonly results: string; readonly port: number }) => {
      if (!existsSync(options.results))
        throw new UsageError(
          `there is no results folder ${options.results}`,
          "make a run first with minos run, or name another folder with --results",
        );
      assertResultsFolder(options.results);

      const { terminal } = session;
      const { colors } = terminal;
      const onError = (error: unknown): void => terminal.err(`${colors.red("serve:")} ${String(error)}`);
      const server = await serveResults({ resultsFolder: options.results, port: options.port, onError }).catch(
        (error: unknown) => {
          if ((error as NodeJS.ErrnoException).code !== "EADDRINUSE") throw error;
          throw new UsageError(
            `port ${options.port} is taken`,
            "choose another one with --port, or let --port 0 take any free port",
          );
        },
      );

      terminal.out(`${options.results} at ${colors.bold(server.url)}  (Ctrl-C ends it)`);
      terminal.document({ url: server.url, store: options.results });
      // Print the document of --json now, because its reader needs the address while the server runs.
      terminal.end();
      await interruptible(terminal, null, (signal) => once(signal, "abort"));
      await server.close();
    });
}
