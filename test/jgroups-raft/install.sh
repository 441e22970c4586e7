#!/bin/sh
# sh test/jgroups-raft/install.sh [VERSION]: gets jgroups-raft from Maven Central, and compiles the node. It needs Maven and a JDK 25.
set -eu
version=${1:-1.1.4}
folder=${MINOS_SYSTEMS:-${XDG_CACHE_HOME:-$HOME/.cache}/minos/systems}/jgroups-raft/$version
mkdir -p "$folder"
cat >"$folder/pom.xml" <<END
<project><modelVersion>4.0.0</modelVersion><groupId>a</groupId><artifactId>a</artifactId><version>1</version>
<dependencies>
<dependency><groupId>org.jgroups</groupId><artifactId>jgroups-raft</artifactId><version>$version.Final</version></dependency>
</dependencies>
</project>
END
mvn -q -B -f "$folder/pom.xml" dependency:copy-dependencies -DoutputDirectory="$folder/libs"
javac -proc:none -cp "$folder/libs/*" -d "$folder/classes" "$(dirname "$0")/Registers.java"
