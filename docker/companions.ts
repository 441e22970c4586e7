// Puts all programs of a node into one container. A node may have "companions": further programs that start and end
// together with its main program. They must all come from one image, or all from this machine.
import { join } from "node:path";
import {
  ClusterError,
  withCompanions,
  withoutImage,
  type Executable,
  type Launch,
  type Program,
} from "../cluster/index.js";

type ProgramWithArgs = Pick<Launch, "program" | "args">;

/**
 * Adds the files of the companions to the main program's `needs`, the list of this machine's files from which Minos
 * builds the node's image. A launch whose programs all come from one named image, without a fallback, stays as it is.
 */
export function withFilesOfCompanions(launch: Launch): Launch {
  const { program, companions = [] } = launch;
  if (companions.length === 0) return launch;

  const isOneImage =
    program.kind === "image" &&
    companions.every(
      (companion) => companion.program.kind === "image" && companion.program.reference === program.reference,
    );
  if (isOneImage && program.otherwise === undefined) return launch;

  // Either the programs come from this machine, or the image has a fallback (`otherwise`) that does.
  const main = asHostExecutable(launch);
  const needs = [main, ...companions.map(asHostExecutable)].flatMap((part) => [
    part.program.path,
    ...(part.program.needs ?? []),
  ]);
  const withAllFiles = { ...main.program, needs };
  return { ...launch, args: main.args, program: isOneImage ? { ...program, otherwise: withAllFiles } : withAllFiles };
}

/**
 * Returns the command that starts all programs of a node. `launch.program` must be the program that `chooseImage`
 * (node-image.ts) has returned. If a named image could not be used, that is its fallback from this machine.
 */
export function containerCommand(launch: Launch): readonly string[] {
  const argsOf = ({ program, args }: ProgramWithArgs): readonly string[] => [...commandOf(program), ...args];
  const { program, companions = [] } = launch;
  const companionsToRun = program.kind === "image" ? companions : companions.map(asHostExecutable);
  return withCompanions(argsOf(launch), companionsToRun.map(argsOf));
}

/** Returns the command that starts a program in its container, without the arguments of the launch. */
export function commandOf(program: Program): readonly string[] {
  if (program.kind === "node") return ["node", `/app/${program.entry}`];
  return program.kind === "image" ? program.command : [program.path];
}

/** Expresses a program as an executable of this machine. Throws ClusterError if the program exists only as an image. */
function asHostExecutable(part: ProgramWithArgs): ProgramWithArgs & { readonly program: Executable } {
  const program = withoutImage(part.program);
  if (program.kind === "executable") return { program, args: part.args };
  if (program.kind === "image")
    throw new ClusterError(
      `the image ${program.reference} cannot share a container with the other programs of its node`,
      "take all programs of a node from one image, or all from this machine",
    );
  return {
    program: { kind: "executable", path: process.execPath, needs: [program.directory] },
    args: [join(program.directory, program.entry), ...part.args],
  };
}
