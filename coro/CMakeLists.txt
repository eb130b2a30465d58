find_package(Boost 1.81 REQUIRED)
quorumd_library(coro
  SOURCES clock.cpp loop.cpp run_queue.cpp timers.cpp event.cpp task_group.cpp worker.cpp asio_network.cpp read_watch.cpp
          receive.cpp name_lookups.cpp endpoint.cpp entropy.cpp address_race.cpp text_file.cpp socket_name.cpp utc.cpp
  USES quorumd_metrics Boost::headers)
find_package(absl REQUIRED)
quorumd_links(coro absl::strings)
