#!/bin/sh
# Functions for the containers beside a member.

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
