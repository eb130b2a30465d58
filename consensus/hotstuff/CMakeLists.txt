quorumd_library(hotstuff
  SOURCES batch_pool.cpp block_tree.cpp chain_state.cpp codec.cpp committee.cpp core.cpp fetch_plan.cpp notary.cpp
    pacemaker.cpp signer.cpp vote_watch.cpp
  USES quorumd_types)
