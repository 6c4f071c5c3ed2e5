# shellcheck shell=bash
# Nodes of the image in $root, as a container engine would run them: each as pid 1 with a name and a network of its own,
# not as root, on a root that is read-only. For a script that has mount, network and pid namespaces of its own.

prepare_pods() {
  mount -t tmpfs none /run
  touch /run/hosts
  # shellcheck disable=SC2154  # the caller's
  mount --bind -o ro "$root" "$root"
  mount --bind /run/hosts "$root/etc/hosts"
  mount -t tmpfs -o uid=10001 none "$root/var/lib/walrus"
  mount -t proc none "$root/proc"
  ip link set lo up
  ip link add pods up type bridge
  ip address add 192.0.2.254/24 dev pods
  trap 'tail -n 30 /run/log >&2' ERR
}

# start_pod <ordinal> <last byte of its address>: it gets the caller's variables. pods[ordinal] is the parent of its pid 1.
start_pod() {
  ip netns add "pod$2"
  ip link add "veth$2" master pods up type veth peer name eth0 netns "pod$2"
  ip -n "pod$2" address add "192.0.2.$2/24" dev eth0
  ip -n "pod$2" link set eth0 up
  ip -n "pod$2" link set lo up
  hosts[$1]="192.0.2.$2 walrus-$1${NODE_DOMAIN:+.$NODE_DOMAIN}"
  printf '%s\n' "${hosts[@]}" >/run/hosts
  ip netns exec "pod$2" unshare --uts --pid --fork \
    sh -c 'hostname "$0" && exec chroot --userspec=10001:10001 "$1" /opt/walrus/bin/walrus-start' "walrus-$1" "$root" 2>>/run/log &
  pods[$1]=$!
}

stop_pod() {
  kill -TERM "$(tr -d ' ' <"/proc/${pods[$1]}/task/${pods[$1]}/children")"
  wait "${pods[$1]}"
}
