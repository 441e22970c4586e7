#!/bin/sh
# Installs the embedded stores into the folder that STORES names. It needs pip, Maven and a JDK.
# H2, ZODB and DoltLite stay at the releases whose bugs bench/FINDS.md lists.
set -eu
"${PYTHON:-python3}" -m pip install --quiet --target "$STORES" ZODB==6.4 doltlite==0.51.3 lmdb==3.1.0
mvn -q -B dependency:copy -Dartifact=com.h2database:h2:2.5.252 -Dmdep.stripVersion -DoutputDirectory="$STORES"
javac -cp "$STORES/h2.jar" -d "$STORES" "$(dirname "$0")/H2Node.java"
