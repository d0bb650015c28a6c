#include "tools/gyred/config_check.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "engine/admin/host_names.h"
#include "engine/base/problem_list.h"
#include "engine/base/status_macros.h"
#include "engine/broker/broker.h"
#include "engine/broker/security/acl/acl_settings.h"
#include "engine/broker/security/sasl/sasl_settings.h"
#include "engine/broker/security/tls/tls_settings.h"
#include "engine/config/secret_source.h"
#include "engine/network/accept/listen_socket.h"
#include "engine/network/connection/ip_limits.h"
#include "engine/network/endpoint.h"
#include "engine/network/memory_plan.h"
#include "engine/network/server_options.h"
#include "engine/process/takeover.h"
#include "engine/storage/directory/data_directory.h"
#include "engine/storage/directory/directory_set.h"
#include "engine/uring/io_backend.h"
#include "glog/logging.h"
#include "tools/gyred/exposure.h"
#include "tools/gyred/node_security.h"

namespace gyre {
namespace {

absl::Status CheckNetwork(const BrokerServerOptions& options) {
  SocketServerOptions network = options.network;
  if (options.io_backend == uring::IoBackend::kEpoll &&
      (network.require_registered_buffers || options.busy_poll_us != 0)) {
    return absl::InvalidArgumentError(absl::StrCat(
        network.require_registered_buffers ? "--require_registered_buffers" : "--busy_poll_us",
        " needs io_uring; leave that flag or --io_backend=epoll out"));
  }
  GYRE_RETURN_IF_ERROR(SetDefaultMemoryLimit(options, &network));
  GYRE_RETURN_IF_ERROR(CheckOptions(network));
  GYRE_RETURN_IF_ERROR(PlanMemory(network).status());
  GYRE_RETURN_IF_ERROR(CheckAddressLimits(network));
  return CheckSocketOptions(network.listeners[0].endpoint, network.sockets);
}

absl::Status CheckSasl(const BrokerServerOptions& options) {
  const SecuritySettings& security = options.broker.config.security;
  for (const auto& [key, path] : security.entries()) {
    if (key.ends_with("sasl.jaas.file")) GYRE_RETURN_IF_ERROR(CheckPrivate(path), key);
  }
  return ReadSaslSettings(security, options.network.listeners).status();
}

absl::Status CheckAdmin(const BrokerServerOptions& options) {
  if (!options.admin.enabled) return absl::OkStatus();
  for (const ListenerOptions& listener : options.network.listeners) {
    if (!WantSameAddress(options.admin.endpoint, listener.endpoint)) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("--admin_listener: its address is that of ", listener.endpoint.ToString(),
                     " in --listeners; it needs a port of its own, such as 9644"));
  }
  return absl::OkStatus();
}

// As Open would find it out: whether this user may make files in directory `path`, and use
// the lock that is there.
absl::Status CheckWritable(const std::string& log_dir, const std::string& path) {
  const std::string lock = DataDirectory::LockPathOf(path);
  for (const auto& [file, mode] : {std::pair{path, W_OK | X_OK}, std::pair{lock, R_OK | W_OK}}) {
    if (faccessat(AT_FDCWD, file.c_str(), mode, AT_EACCESS) == 0 || errno == ENOENT) continue;
    return absl::PermissionDeniedError(absl::StrCat(
        "data directory ", log_dir, ": ", file, " is not writable (", std::strerror(errno),
        "); give this user write access or another directory with --log_dirs",
        errno == EROFS
            ? "; a systemd service needs a directory outside /tmp, named in ReadWritePaths="
            : ""));
  }
  return absl::OkStatus();
}

absl::Status CheckPlace(const std::string& path) {
  namespace fs = std::filesystem;
  std::error_code error;
  const fs::file_status status = fs::status(path, error);
  if (status.type() == fs::file_type::directory) return CheckWritable(path, path);
  if (status.type() == fs::file_type::not_found) {
    // Not "" for "relative", and without the slash of "/data/".
    const fs::path whole = fs::absolute(path, error).lexically_normal();
    const fs::path parent =
        whole.has_filename() ? whole.parent_path() : whole.parent_path().parent_path();
    if (fs::is_directory(parent, error)) return CheckWritable(path, parent.string());
    return absl::InvalidArgumentError(absl::StrCat(
        "data directory ", path, ": there is no directory ", parent.string(),
        " to make it in; only the last level is made (mkdir -p ", parent.string(), ")"));
  }
  if (error) {
    return absl::InvalidArgumentError(absl::StrCat("data directory ", path, ": ", error.message()));
  }
  return absl::InvalidArgumentError(
      absl::StrCat("data directory ", path, ": that is a file; give a directory with --log_dirs"));
}

absl::Status CheckData(const BrokerServerOptions& options) {
  const DirectorySetOptions set = DirectorySetOptionsOf(options.broker);
  for (const std::string& path : set.paths) {
    absl::Status status = CheckPlace(path);
    if (status.ok()) status = DataDirectory::Check(FileSystem::Real(), path, set.directory);
    if (status.ok()) continue;
    if (absl::IsFailedPrecondition(status) || path == MetadataDirectoryOf(options)) return status;
    // The broker can serve without a disk that is missing or fails.
    LOG(WARNING) << status.message();
  }
  return DirectorySet::CheckIds(FileSystem::Real(), set);
}

}  // namespace

absl::Status CheckAddressLimits(const SocketServerOptions& network) {
  GYRE_RETURN_IF_ERROR(ParseIpCounts(network.max_connections_per_ip_overrides).status(),
                       "--max_connections_per_ip_overrides");
  GYRE_RETURN_IF_ERROR(ParseIpRates(network.max_connection_creation_rate_per_ip_overrides).status(),
                       "--max_connection_creation_rate_per_ip_overrides");
  return absl::OkStatus();
}

absl::Status CheckConfig(const BrokerServerOptions& options) {
  ProblemList problems;
  problems.Add(CheckAuthenticationRequired(options));
  problems.Add(CheckAclSettings(options.broker.config.security));
  problems.Add(CheckNetwork(options));
  problems.Add(CheckAdmin(options));
  problems.Add(
      ParseAdminHostNames(options.broker.config.security.Text("admin.host.names")).status(),
      "--admin_host_names");
  problems.Add(CheckSasl(options));
  problems.Add(CheckTls(options.broker.config.security, options.network.listeners));
  problems.Add(ReadNodeSecurity(options.broker.config).status());
  if (!options.takeover.socket.empty()) problems.Add(CheckTakeoverSocket(options.takeover.socket));
  problems.Add(CheckData(options));
  return problems.status();
}

}  // namespace gyre
