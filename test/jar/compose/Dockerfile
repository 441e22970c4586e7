# ../jar.ts builds this image from the folder of the programs, with a static busybox beside them.
FROM scratch
COPY . /bin/
WORKDIR /elsewhere
