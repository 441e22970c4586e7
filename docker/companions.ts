// Puts all programs of a node into one container.
import { join } from "node:path";
import {
  ClusterError,
  withCompanions,
  withoutImage,
  type Executable,
  type Launch,
  type Program,
} from "../cluster/index.js";

type Started = Pick<Launch, "program" | "args">;

/** Makes the main program need the files of its companions, so that its image holds them too. */
export function withFilesOfCompanions(launch: Launch): Launch {
  const { program, companions = [] } = launch;
  if (companions.length === 0) return launch;
  const isOneImage =
    program.kind === "image" &&
    companions.every((one) => one.program.kind === "image" && one.program.reference === program.reference);
  if (isOneImage && program.otherwise === undefined) return launch;
  const main = onHost(launch);
  const needs = [main, ...companions.map(onHost)].flatMap((one) => [one.program.path, ...(one.program.needs ?? [])]);
  const whole = { ...main.program, needs };
  return { ...launch, args: main.args, program: isOneImage ? { ...program, otherwise: whole } : whole };
}

/** The command of a container. `launch.program` is the program that was chosen with the image. */
export function containerCommand(launch: Launch): readonly string[] {
  const argsOf = ({ program, args }: Started): readonly string[] => [...commandOf(program), ...args];
  const { program, companions = [] } = launch;
  return withCompanions(argsOf(launch), (program.kind === "image" ? companions : companions.map(onHost)).map(argsOf));
}

export function commandOf(program: Program): readonly string[] {
  if (program.kind === "node") return ["node", `/app/${program.entry}`];
  return program.kind === "image" ? program.command : [program.path];
}

function onHost(started: Started): Started & { readonly program: Executable } {
  const program = withoutImage(started.program);
  if (program.kind === "executable") return { program, args: started.args };
  if (program.kind === "image")
    throw new ClusterError(
      `the image ${program.reference} cannot share a container with the other programs of its node`,
      "take all programs of a node from one image, or all from this machine",
    );
  return {
    program: { kind: "executable", path: process.execPath, needs: [program.directory] },
    args: [join(program.directory, program.entry), ...started.args],
  };
}
