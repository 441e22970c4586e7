#!/bin/sh
# A server that is no part of the cluster, in a network namespace of its own behind the control plane's router. For each
# connection and each datagram, it adds a line to the file outside-calls: the protocol, and what the caller has sent.
set -eu

ip netns add outside
ip link add outside up type veth peer eth0 netns outside
ip address add 10.201.0.1/24 dev outside
ip -netns outside link set eth0 up
ip -netns outside address add 10.201.0.2/24 dev eth0
ip -netns outside route add default via 10.201.0.1

touch outside-calls
# shellcheck disable=SC2016 # The shell that socat starts expands this.
echo 'echo "$1 $(head -n 1)" >>outside-calls' >/run/note-call
nsenter --net=/run/netns/outside socat TCP-LISTEN:7000,fork,reuseaddr 'EXEC:sh /run/note-call tcp' &
nsenter --net=/run/netns/outside socat UDP-RECVFROM:7000,fork 'EXEC:sh /run/note-call udp' &
wait
