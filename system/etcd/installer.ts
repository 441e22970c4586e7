// Builds etcd 3.5 or later from its sources. `go install` refuses etcd's module, because that has `replace` directives.
// So the server is built as the only dependency of an empty module.
import { tools, type Installer } from "../common/install/installer.js";

const server = "go.etcd.io/etcd/server/v3";

export const installer: Installer = {
  source: "the Go module proxy",
  oldestVersion: "3.5",
  tools: [tools.go],
  async install({ version, run }) {
    // The folder may lie within a workspace of the user, which must not choose the dependencies.
    const go = (activity: string, ...args: readonly string[]) =>
      run({ activity, program: tools.go.program, args, environment: { GOWORK: "off" } });

    await go("preparing the build", "mod", "init", "build");
    await go("downloading the sources", "get", `${server}@v${version}`);
    await go("compiling the server", "build", "-v", "-mod=mod", "-o", "etcd", server);
    return "etcd";
  },
};
