#!/bin/sh
# sh install.sh VERSION FOLDER: installs Kafka from Maven Central. It needs Maven and Java 17.
set -eu
version=$1
mkdir -p "$2"
folder=$(cd "$2" && pwd)
dependency='<dependency><groupId>%s</groupId><artifactId>%s</artifactId><version>%s</version></dependency>'
# Kafka's jars bring no logger.
# shellcheck disable=SC2059 # The variable is the format.
cat >"$folder/pom.xml" <<END
<project><modelVersion>4.0.0</modelVersion><groupId>a</groupId><artifactId>a</artifactId><version>1</version>
<dependencies>$(printf "$dependency" org.apache.kafka kafka_2.13 "$version" org.slf4j slf4j-simple 1.7.36)</dependencies>
</project>
END
mvn -q -B -f "$folder/pom.xml" dependency:copy-dependencies -DoutputDirectory="$folder/libs"
ln -sf "libs/kafka_2.13-$version.jar" "$folder/kafka.jar"
