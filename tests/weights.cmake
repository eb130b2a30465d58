# This table weighs the tests of whole clusters. CTest reads this file at each run, so a change needs no build.
#
# ./dev gives CTest three slots for each CPU. A test that mostly waits takes one, and needs no row in the table.
#
#   busy   two slots: it has bursts of load, or starts many processes
#   cpu    three slots, which is a whole CPU
#   disk   as busy, and no other such test runs: it writes much, or needs a quiet disk
#   alone  no other test runs
#
# A row names a file of tests/clients or tests/cluster, and holds for all its cases. Tests with more seconds start
# earlier. ./dev gate records the durations in build/gate/tests.tsv.
set(table
  # file                       need   seconds
  clients/archive              disk   290
  clients/archive_rollback     waits  260
  clients/archive_s3           busy   50
  clients/archive_s3_mocks     waits  130
  clients/auto_join            waits  140
  clients/backups              busy   90
  clients/busy_clients         busy   40
  clients/conditions           waits  200
  clients/console              cpu    100
  clients/differential         cpu    70
  clients/etcd_snapshot        busy   30
  clients/go_clientv3          cpu    80
  clients/groups               busy   160
  clients/helm                 cpu    840
  clients/host                 disk   90
  clients/hotstuff             busy   520
  clients/hotstuff_ledger      busy   20
  clients/hotstuff_uplinks     cpu    140
  clients/jwks                 waits  120
  clients/keyspaces            busy   40
  clients/large_answers        busy   10
  clients/leadership           waits  350
  clients/library_fetched      alone  150
  clients/library_package      cpu    40
  clients/memory_limit         disk   230
  clients/mirror               busy   90
  clients/mirror_random        busy   120
  clients/mirror_switch        waits  600
  clients/mirror_unfinished    busy   350
  clients/packing              disk   80
  clients/patroni              busy   40
  clients/patroni_keyspaces    busy   180
  clients/paused_calls         busy   30
  clients/peak_memory          disk   100
  clients/recipes              cpu    190
  clients/sites_limits         waits  110
  clients/sites_line           waits  240
  clients/situations           waits  200
  clients/standby              busy   940
  clients/standby_kubernetes   cpu    30
  clients/system_calls         cpu    10
  clients/takeover             waits  580
  cluster/answers              busy   10
  cluster/chaos                busy   60
  cluster/disk                 disk   20
  cluster/kill                 busy   20
  cluster/limits               busy   20
  cluster/loop_disk            disk   30
  cluster/moment               busy   60
  cluster/power                busy   60
  cluster/profile              cpu    10
  cluster/stop                 busy   10
  cluster/timing               cpu    60
)

set(need_waits PROCESSORS 1)
set(need_busy PROCESSORS 2)
set(need_cpu PROCESSORS 3)
set(need_disk PROCESSORS 2 RESOURCE_LOCK disk)
set(need_alone RUN_SERIAL TRUE)

while(table)
  list(POP_FRONT table file need seconds)
  set(source ${CMAKE_CURRENT_LIST_DIR}/${file}_test.cpp)
  if(EXISTS ${source})
    file(STRINGS ${source} tests REGEX "^TEST_CASE\\(\"")
    string(REPLACE "\;" "," tests "${tests}") # as cmake/list_tests.sh does
    list(TRANSFORM tests REPLACE "^TEST_CASE\\(\"([^\"]*)\".*" "cluster/\\1")
  else()
    file(STRINGS ${CMAKE_CURRENT_LIST_DIR}/quick_tests.txt tests REGEX "^${file}/")
    list(APPEND tests ${file})
  endif()
  set_tests_properties(${tests} PROPERTIES ${need_${need}} COST ${seconds})
endwhile()
