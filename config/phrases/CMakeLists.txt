# Puts outside text, numbers and lists into the sentences of the server and the command line.
find_package(absl REQUIRED)
quorumd_library(phrases SOURCES phrases.cpp plain_line.cpp units.cpp USES quorumd_types quorumd_config)
quorumd_links(phrases absl::str_format absl::time)
