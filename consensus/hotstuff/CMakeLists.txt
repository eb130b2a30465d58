quorumd_library(hotstuff
  SOURCES availability.cpp batch_pool.cpp batch_sender.cpp block_outline.cpp block_tree.cpp chain_state.cpp codec.cpp
    committee.cpp core.cpp downlink_watch.cpp fetch_plan.cpp leader_relay.cpp notary.cpp pacemaker.cpp receipt_writer.cpp signer.cpp
    vote_record.cpp vote_watch.cpp
  USES quorumd_types)
