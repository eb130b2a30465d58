#pragma once

#include "consensus/storage/file.hpp"
#include "daemon/cli/framework/grammar/args.hpp"
#include "daemon/cli/framework/terminal/command_error.hpp"
#include "daemon/etcd_files/snapshot_input.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <utility>

/// Streams in the place of files: `-`, pipes, character devices, and the descriptors of this process.
namespace quorumd::cli {

[[nodiscard]] bool is_stream(const std::string& path);
/// The directory for large temporary files: TMPDIR, or the first of the usual ones that can be written.
[[nodiscard]] std::string temporary_directory();

/// A snapshot's readers seek, so this copies a stream to a temporary file first. It decrypts with the keys of
/// --identity.
[[nodiscard]] result<std::unique_ptr<etcd_files::snapshot_input>>
open_snapshot_input(storage::file_system& files, const std::string& path, const invocation& in);

/// A stream that takes binary data. Unlike for print(), a reader that leaves early is an error.
class output_stream {
 public:
  /// Refuses a terminal. Waits for the reader of a FIFO.
  [[nodiscard]] static result<std::unique_ptr<output_stream>> open(const std::string& path);
  output_stream(const output_stream&) = delete;
  output_stream& operator=(const output_stream&) = delete;
  ~output_stream();

  /// If so, the command must print nothing else there.
  [[nodiscard]] bool is_standard_output() const;
  [[nodiscard]] storage::result<void> write(std::string_view bytes);
  /// Writes all of the file. Syncs the stream if it leads to a file.
  [[nodiscard]] storage::result<void> copy(storage::file& from);

 private:
  output_stream(std::string name, int fd)
      : name_(std::move(name))
      , fd_(fd) {}

  const std::string name_;
  const int fd_;
};

} // namespace quorumd::cli
