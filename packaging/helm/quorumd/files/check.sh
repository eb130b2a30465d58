#!/bin/sh
# Runs before Helm changes a release, and fails if the change would cost the majority or could never end.
# It changes nothing: a rollback may lead to a revision that was itself refused, or that cannot be applied.
#
# EVENT is upgrade or rollback. NAME, DOMAIN, REPLICAS and AUTO_JOIN describe the release after the change.
# /etc/running has its configuration and replicas before the change. The variables QUORUMD_* name the TLS files. Only
# an upgrade has these:
#   HAD_AUTO_JOIN   true if the running pods have cluster.auto_join
#   RESTARTS        true if the last pod restarts. A rollback is often the repair, so it may restart any pod
#   OLD_CLAIMS      the ordinals of new pods whose claims exist already

refuse() {
  echo "refused: $1"
  if [ "$EVENT" = rollback ]; then
    echo "Helm takes no upgrade until a rollback succeeds. Repeat this one with its revision's number, or name the running revision"
  fi
  exit 1
}

# ask ORDINAL WORD...
ask() {
  endpoint=$NAME-$1.$DOMAIN:2379
  shift
  quorumd --endpoint "$endpoint" "$@"
}

as_root() (
  if [ -e /etc/quorumd-passwords/root ]; then
    QUORUMD_PASSWORD=$(cat /etc/quorumd-passwords/root)
    export QUORUMD_USER=root QUORUMD_PASSWORD
  fi
  ask "$@"
)

# contains TEXT PART
contains() {
  case $1 in *"$2"*) return 0 ;; esac
  return 1
}

# role_of ORDINAL: prints nothing if that pod is no member.
role_of() {
  echo "$members" | while read -r name role _; do
    if [ "$name" = "$NAME-$1" ]; then echo "$role"; fi
  done
}

# ordinals FROM TO: without TO itself.
ordinals() {
  n=$1
  while [ "$n" -lt "$2" ]; do
    echo "$n"
    n=$((n + 1))
  done
}

is_healthy() {
  contains "$healthy" " $1 "
}

# After 'kubectl scale', the cluster has members that the configuration lacks. So this looks at all ordinals.
check_listed_members() {
  set --
  for i in $(ordinals "$REPLICAS" 15); do
    [ -n "$(role_of "$i")" ] || continue
    if [ "$i" -lt "$pods" ] || ask "$i" health >/dev/null; then set -- "$@" "$NAME-$i"; fi
  done
  [ $# -gt 0 ] || return 0
  refuse "replicas=$REPLICAS would delete the pods of members. First run: kubectl exec $NAME-0 -- quorumd member remove $*"
}

check_old_claims() {
  for i in ${OLD_CLAIMS:-}; do
    [ -n "$(role_of "$i")" ] ||
      refuse "$NAME-$i is no member, but has a claim. If it has left, run: kubectl delete pvc data-$NAME-$i. If the running \
pods have lost their volumes, that claim may have the only copy of the data. If it is new, add --no-hooks"
  done
}

# Without a valid password there is no list. A majority that serves without the leaving pods is evidence enough.
check_serving_pods() {
  [ "$REPLICAS" -lt "$pods" ] || return 0
  [ "$healthy" != " " ] ||
    refuse "no pod serves, so the members are unknown. If the pods from $NAME-$REPLICAS on are no members, add --no-hooks"
  for i in $(ordinals "$REPLICAS" "$pods"); do
    if is_healthy "$i"; then
      refuse "replicas=$REPLICAS would delete the pod of a member. First run: kubectl exec $NAME-0 -- quorumd member remove $NAME-$i"
    fi
  done
}

# A rolling update begins with the last pod, even if another one is down.
check_first_restart() {
  staying=$((REPLICAS < pods ? REPLICAS : pods)) serving=0 down=
  for i in $(ordinals 0 $staying); do
    if is_healthy "$i"; then serving=$((serving + 1)); else down=$NAME-$i; fi
  done
  if [ -n "$down" ] && is_healthy $((staying - 1)) && [ $((2 * (serving - 1))) -le $staying ]; then
    refuse "$down is down, so the restart of $NAME-$((staying - 1)) would stop the cluster. Repair $down first. If this \
upgrade is the repair, add --no-hooks"
  fi
}

# Without autoJoin, empty pods found a cluster with the members in their file.
check_founding_pods() {
  for i in $(ordinals "$pods" "$REPLICAS"); do
    [ -n "$(role_of "$i")" ] ||
      refuse "$NAME-$i is not known as a member, so without autoJoin it could begin another cluster. If its volume has a \
member's data, add --no-hooks, or set checkMembers=false"
  done
}

# A rolling update waits for each pod. An empty pod waits for a leader with autoJoin, unless the cluster expects it.
check_waiting_pods() {
  [ "$healthy" != " " ] || return 0 # this change may be the one that brings the majority back
  for i in $(ordinals 0 "$REPLICAS"); do
    if [ "$i" -ge "$pods" ]; then
      [ -n "$(role_of "$i")" ] ||
        refuse "the running members cannot admit $NAME-$i. Set autoJoin in an upgrade of its own, then raise replicas"
    elif [ "$EVENT" = upgrade ] && [ "$AUTO_JOIN" = true ] && ! is_healthy "$i" && [ "$(role_of "$i")" != learner ]; then
      refuse "$NAME-$i is down, so the upgrade would stand still. If it has lost its volume, first run in another pod: \
quorumd member replace $NAME-$i --no-wait. Otherwise set autoJoin when it runs again"
    fi
  done
}

running=$(cat /etc/running/* 2>/dev/null) || true
pods=0
while contains "$running" " $NAME-$pods: "; do pods=$((pods + 1)); done
had_auto_join=${HAD_AUTO_JOIN:-false}
if contains "$running" "auto_join: true"; then had_auto_join=true; fi
[ "$pods" -gt 0 ] || exit 0 # the first installation
for file in /etc/running/*.replicas; do
  [ "$(cat "$file" 2>/dev/null)" != 0 ] || exit 0 # only the claims tell of the members
done

healthy=" " members=
for i in $(ordinals 0 "$pods"); do
  ask "$i" health >/dev/null || continue
  healthy="$healthy$i "
  [ -n "$members" ] || members=$(as_root "$i" member list) || true
done
[ "$had_auto_join" = true ] || check_waiting_pods
[ "$AUTO_JOIN" = true ] || check_founding_pods
if [ -n "$members" ]; then
  check_listed_members
  check_old_claims
else
  check_serving_pods
fi
[ "${RESTARTS:-}" != true ] || check_first_restart
