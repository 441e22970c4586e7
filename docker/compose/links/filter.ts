// Runs the packet filter of a service (docker/compose/packet-filter/) in a container, and connects to its input and output.
import { join } from "node:path";
import { PassThrough, type Duplex } from "node:stream";
import type Docker from "dockerode";
import { captureProgram } from "../../../extensions/applications/requests/segments.js";
import { ClusterError, findProgram } from "../../../cluster/index.js";
import { callEngine, packetToolFiles, type Images } from "../../index.js";
import { filterOver, type Filter } from "../packet-filter/filter.js";
import { filterPrograms, isFilterable } from "../packet-filter/filter-program.js";
import { sealPlugins, sealPrograms } from "../seal/filter-entry.js";
import { packageInfo } from "../../../common/index.js";

/** The program that holds single connections behind a filter (late-segments.ts). */
export const lateProgram = (): string =>
  join(packageInfo().root, "docker/compose/links/program", `late-${process.arch}`);

/** Builds the filters' image from this machine's Perl and iptables. Rejects with ClusterError if either is missing. */
export async function filterImage(images: Images): Promise<string> {
  if (!isFilterable)
    throw new ClusterError(
      "--compose needs Linux on x64 or arm64",
      "the command `minos` can run in its image (docs/compose.md#run-wherever-docker-runs)",
    );
  const missing = filterPrograms.filter((name) => findProgram(name) === null);
  if (missing.length > 0)
    throw new ClusterError(`this machine lacks ${missing.join(" and ")}`, "on Debian, install perl-base and iptables");
  return images.withOnly("filter", [
    "perl",
    captureProgram(),
    lateProgram(),
    ...sealPrograms,
    ...packetToolFiles(sealPlugins),
  ]);
}

export async function attachFilter(docker: Docker, container: Docker.Container, service: string): Promise<Filter> {
  const options = { stream: true, stdin: true, stdout: true, stderr: true, hijack: true };
  const stream = (await callEngine(`reach the filter of ${service}`, () =>
    container.attach(options),
  )) as unknown as Duplex;
  const output = new PassThrough();
  docker.modem.demuxStream(stream, output, output);

  // dockerode writes the options of `attach` to the filter's input, without a line end. This ends that line, so that it
  // does not spoil the first request.
  stream.write("\n");
  return filterOver(stream, output, service);
}
