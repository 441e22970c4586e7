#!/bin/sh
# sh test/ratis/install.sh [VERSION]: gets Apache Ratis from Maven Central, and compiles the node. It needs Maven and a JDK 25.
set -eu
version=${1:-3.3.0}
folder=${MINOS_SYSTEMS:-${XDG_CACHE_HOME:-$HOME/.cache}/minos/systems}/ratis/$version
mkdir -p "$folder"
dependency() {
  echo "<dependency><groupId>$1</groupId><artifactId>$2</artifactId><version>$3</version></dependency>"
}
cat >"$folder/pom.xml" <<END
<project><modelVersion>4.0.0</modelVersion><groupId>a</groupId><artifactId>a</artifactId><version>1</version>
<dependencies>
$(for part in server grpc metrics-default; do dependency org.apache.ratis "ratis-$part" "$version"; done)
$(dependency org.slf4j slf4j-api 2.0.13)
$(dependency org.slf4j slf4j-simple 2.0.13)
</dependencies>
</project>
END
mvn -q -B -f "$folder/pom.xml" dependency:copy-dependencies -DoutputDirectory="$folder/libs"
javac -proc:none -cp "$folder/libs/*" -d "$folder/classes" "$(dirname "$0")/Registers.java"
