#!/bin/sh
# Functions for the containers of a member's pod.

# A pod restarts a container that ends. As the first process, the shell would ignore SIGTERM without a trap.
trap 'exit 0' TERM
idle() {
  sleep infinity &
  wait
}

# Makes the container ready.
finish() {
  touch /run/quorumd/done
  idle
}

# All pods run these at once, and before the cluster has a leader.
retry() {
  until "$@"; do sleep 1; done
}

admin() {
  quorumd --socket /run/quorumd/admin.sock "$@"
}

# bootstrap DATA_DIR: begins a cluster of one, which a node with cluster.auto_join refuses to do.
# Only the admin socket is reachable meanwhile, so the pod does not become ready.
bootstrap() {
  if [ -e "$1/identity" ]; then return; fi
  quorumd serve --config /etc/quorumd/quorumd.yaml --set cluster.auto_join=false \
    --set listen.client=127.0.0.1:2379 --set listen.metrics=127.0.0.1:2381 &
  until admin health >/dev/null 2>&1; do
    kill -0 $!
    sleep 1
  done
  kill $!
  wait $!
}

# add_user NAME [--no-password]
add_user() {
  if admin user show -- "$1" >/dev/null 2>&1; then return; fi
  if [ $# -eq 1 ]; then
    admin user add -- "$1" <"/etc/quorumd-passwords/$1"
  else
    admin user add "$2" -- "$1"
  fi
}

# grant USER TYPE PREFIX: each user has a role of the same name.
grant() {
  { admin role show -- "$1" >/dev/null 2>&1 || admin role add -- "$1"; } &&
    admin role grant --prefix -- "$@" && admin user grant -- "$1" "$1"
}

# A container that ends would take its member out of the service.
keep_running() {
  trap 'kill $!; wait; exit 0' TERM
  while :; do
    "$@" &
    wait $! || sleep 5
  done
}

# replicate OPTION...: runs the replicator until the standby is promoted, or until a person must decide.
replicate() {
  files=/etc/quorumd-source
  [ ! -e $files/ca.crt ] || set -- "$@" --from-cacert $files/ca.crt
  [ ! -e $files/tls.crt ] || set -- "$@" --from-cert $files/tls.crt --from-key $files/tls.key
  if [ -e $files/username ]; then
    set -- "$@" --from-user "$(cat $files/username)"
    STANDBY_FROM_PASSWORD=$(cat $files/password)
    export STANDBY_FROM_PASSWORD
  fi
  while :; do
    admin standby run "$@" &
    code=0
    wait $! || code=$?
    case $code in 0 | 64 | 71) idle ;; esac
    sleep 5
  done
}
