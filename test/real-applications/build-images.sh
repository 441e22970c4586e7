#!/usr/bin/env bash
# Builds the images of these applications and their mocks from published packages, without a registry of images.
#
#   bash test/real-applications/build-images.sh
#
# It needs root on Debian 12 for x86-64, with Docker, mmdebstrap, micromamba, Maven, pip and Debian's python3. All images
# share one layer of Debian, which also holds Postfix and Alertmanager. Each of the other programs is one more layer.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
prefix=minos.local/real/

umask 022
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# image NAME:VERSION INSTRUCTION...: adds the folder $work/NAME to Debian, as /usr/local.
image() {
  local tag=$prefix$1
  local folder=$work/${1%:*}
  shift

  mkdir -p "$folder"
  printf '%s\n' "FROM ${prefix}debian:12" "COPY . /usr/local" "$@" | docker build --quiet --tag "$tag" --file - "$folder"
}

if ! docker image inspect "${prefix}debian:12" >/dev/null 2>&1; then
  packages=postfix,postfix-pgsql,prometheus-alertmanager,git,curl,python3,openjdk-17-jre-headless
  mmdebstrap --quiet --variant=apt --include="$packages" bookworm "$work/debian.tar"
  docker import "$work/debian.tar" "${prefix}debian:12"
fi
image postfix:3.7 'CMD ["postfix", "start-fg"]' 'EXPOSE 25'
image alertmanager:0.25 'ENTRYPOINT ["prometheus-alertmanager"]' 'EXPOSE 9093'

micromamba create --quiet --yes --no-deps --prefix "$work/conda" --override-channels --channel conda-forge gitea=1.25.5 mailpit=1.30.1
install -D "$work/conda/bin/gitea" "$work/gitea/bin/gitea"
image gitea:1.25.5 'RUN useradd --create-home --home-dir /data git' 'USER git' 'ENV GITEA_WORK_DIR=/data' 'EXPOSE 3000'
install -D "$work/conda/bin/mailpit" "$work/mailpit/bin/mailpit"
image mailpit:1.30.1 'ENTRYPOINT ["mailpit"]' 'EXPOSE 1025 8025'

mvn --quiet --batch-mode dependency:copy -Dartifact=org.wiremock:wiremock-standalone:3.13.3 -DoutputDirectory="$work/wiremock"
image wiremock:3.13.3 'WORKDIR /home/wiremock' 'EXPOSE 8080' \
  'ENTRYPOINT ["java", "-XX:TieredStopAtLevel=1", "-jar", "/usr/local/wiremock-standalone-3.13.3.jar"]'

# Mailman runs on the image's own Python, which is Debian's. That one installs into the folder `local` of a prefix.
python3 -m pip --python /usr/bin/python3 install --quiet --ignore-installed --prefix "$work/pip" \
  --requirement "$here/mailman/requirements.txt"
mv "$work/pip/local" "$work/mailman"
image mailman:3.3.10 'ENV LANG=C.UTF-8' 'EXPOSE 8024'
