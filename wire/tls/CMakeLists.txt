# TLS over any stream. Only this folder knows OpenSSL's part for connections.
find_package(PkgConfig REQUIRED)
pkg_check_modules(OPENSSL REQUIRED IMPORTED_TARGET openssl)

quorumd_library(tls SOURCES authority.cpp chain_rules.cpp context.cpp ed25519.cpp error.cpp handshake_worker.cpp invitation.cpp network.cpp pem.cpp
  secure_stream.cpp server_name.cpp sha256.cpp signature.cpp system_authorities.cpp
  client_network.cpp culprits.cpp md5.cpp
  USES quorumd_types quorumd_metrics quorumd_coro quorumd_wire)
quorumd_links(tls PkgConfig::OPENSSL)
