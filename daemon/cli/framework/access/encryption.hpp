#pragma once

#include "consensus/storage/file.hpp"
#include "daemon/archive/packing/age.hpp"
#include "daemon/cli/framework/grammar/args.hpp"

namespace quorumd::cli {

[[nodiscard]] option_spec identity_option();
[[nodiscard]] option_spec encrypt_option();
[[nodiscard]] error error_of(const archive::failure& f);

[[nodiscard]] bool is_encrypted(storage::file& f);
[[nodiscard]] archive::result<> encrypt_file(storage::file& from, const archive::age_keys& recipients,
                                             const archive::byte_sink& to);
[[nodiscard]] archive::result<> decrypt_file(storage::file& from, const archive::age_keys& identities,
                                             storage::file& to);

} // namespace quorumd::cli
