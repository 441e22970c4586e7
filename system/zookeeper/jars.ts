// The jars of a ZooKeeper server. Debian and `installCommand` both put them into one folder, without versions in their
// names.
import { dirname, join } from "node:path";

/** Maven's coordinates of what a server loads if it has no admin server and no TLS. */
const artifactsOf = (version: string): readonly string[] => [
  `org.apache.zookeeper:zookeeper:${version}`,
  `org.apache.zookeeper:zookeeper-jute:${version}`,
  "org.slf4j:slf4j-api:2.0.13",
  "org.slf4j:slf4j-simple:2.0.13",
  "io.dropwizard.metrics:metrics-core:4.2.25",
  "org.xerial.snappy:snappy-java:1.1.10.7",
  "commons-io:commons-io:2.17.0",
  "io.netty:netty-handler:4.1.130.Final",
];

/**
 * The shell command that downloads the jars. It writes one Maven project with all of them, because each start of Maven
 * takes seconds.
 */
export function installCommand(version: string, folder: string): string {
  const name = "<groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version>";
  const project = `<project><modelVersion>4.0.0</modelVersion>${name}<dependencies>%s</dependencies></project>`;
  const coordinates = artifactsOf(version).join(" ").replaceAll(":", " ");
  return (
    `(cd "$(mktemp -d)" && printf '${project}' a a 1 "$(printf '<dependency>${name}</dependency>' ${coordinates})" >pom.xml && ` +
    `mvn -q -B dependency:copy-dependencies -DexcludeTransitive -Dmdep.stripVersion -DoutputDirectory="${folder}")`
  );
}

/** The paths of all jars of a server, given the path of its main jar. */
export const jarsBeside = (mainJar: string): readonly string[] =>
  artifactsOf("").map((artifact) => join(dirname(mainJar), `${artifact.split(":")[1]}.jar`));
