#include "engine/service/service.h"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <iterator>
#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "engine/admin/admin_server.h"
#include "engine/admin/host_names.h"
#include "engine/base/status_macros.h"
#include "engine/memory/memory_limit.h"
#include "engine/service/service_pages.h"
#include "engine/service/succession.h"
#include "engine/uring/io_backend.h"
#include "gflags/gflags.h"
#include "glog/logging.h"

DEFINE_string(listen, "127.0.0.1:0", "HOST:PORT to serve; with port 0 the kernel chooses");
DEFINE_string(admin_listen, "", "HOST:PORT of the admin pages; empty: no pages");
DEFINE_string(admin_host_names, "",
              "names of the admin pages beside addresses and localhost, with commas between them");
DEFINE_string(takeover_socket, "",
              "path of a Unix socket; a later process with the same path replaces this process");
DEFINE_int32(network_threads, 2, "threads that own connections");
DEFINE_int32(handler_threads, 2, "threads that run the requests which do not run inline");
DEFINE_uint32(drain_timeout_ms, 10'000, "how long a stop waits for the last answers to leave");
DEFINE_int64(
    memory_limit_bytes, 0,
    "bounds requests, responses and pushes; 0: half of the cgroup's or the machine's memory");

namespace gyre {
namespace {

// The memory limit must have room for the largest request, also in a small container.
constexpr int64_t kMaxRequestBytes = int64_t{16} << 20;
constexpr char kListenerName[] = "MAIN";

// A program of an earlier release may have its own --io_backend, so the flag is defined only at run
// time. Null if the name is the program's.
const std::string* DefineIoBackendFlag() {
  gflags::CommandLineFlagInfo existing;
  if (gflags::GetCommandLineFlagInfo("io_backend", &existing)) return nullptr;
  static auto* const value = new std::string(uring::IoBackendName(uring::DefaultIoBackend()));
  static auto* const default_value = new std::string(*value);
  const gflags::FlagRegisterer flag(
      "io_backend", "io_uring, epoll, or auto, which takes epoll where io_uring is refused",
      __FILE__, value, default_value);
  return value;
}

// The first call defines the flag.
absl::StatusOr<uring::IoBackend> IoBackendOfFlag() {
  static const std::string* const name = DefineIoBackendFlag();
  if (name == nullptr) return uring::DefaultIoBackend();
  return uring::ParseIoBackend(*name);
}

absl::StatusOr<Endpoint> EndpointOfFlag(const char* flag, const std::string& text,
                                        const std::string& listener_name) {
  absl::StatusOr<Endpoint> endpoint = ParseHostPort(text);
  if (!endpoint.ok()) return Annotate(endpoint.status(), flag);
  endpoint->listener_name = listener_name;
  return endpoint;
}

std::string AddressesOf(const SocketServer& server, const AdminServer* admin,
                        const ServiceHooks& hooks) {
  if (hooks.addresses)
    return hooks.addresses(server, admin != nullptr ? admin->endpoint().port : 0);
  const auto address = [](const Endpoint& bound) { return ToSocketAddress(bound)->ToString(); };
  std::vector<std::string> addresses;
  std::ranges::transform(server.bound_endpoints(), std::back_inserter(addresses), address);
  std::string text = absl::StrJoin(addresses, " and ");
  if (admin != nullptr) absl::StrAppend(&text, ", admin pages on ", address(admin->endpoint()));
  return text;
}

}  // namespace

Service::Service(int argc, char** argv) {
  FLAGS_logtostderr = true;
  gflags::SetUsageMessage("--helpon=service lists the server's flags");
  IoBackendOfFlag().IgnoreError();  // Defines the flag.
  gflags::ParseCommandLineFlags(&argc, &argv, /*remove_flags=*/false);
  if (!google::IsGoogleLoggingInitialized()) google::InitGoogleLogging(argv[0]);
  program_ = gflags::ProgramInvocationShortName();
  options_.listeners.resize(1);
  options_.listeners[0].endpoint.listener_name = kListenerName;
  options_.processor.connection.socket_request_max_bytes = kMaxRequestBytes;
  options_.processor.connection.dispatch = Dispatch::kInline;
  options_.processor.connection.pipeline_inline_requests = true;
  options_.processor.connection.pipeline_pool_requests = true;
  options_.metric_names = MetricNames::kPlain;
  ReadFlags();
}

void Service::ReadFlags() {
  options_.num_network_threads = FLAGS_network_threads;
  options_.num_io_threads = FLAGS_handler_threads;
  options_.memory_limit_bytes =
      FLAGS_memory_limit_bytes != 0 ? FLAGS_memory_limit_bytes : DefaultMemoryLimit().bytes;
  if (!FLAGS_admin_listen.empty()) options_.metrics = &metrics_;
  // The default also reaches rings that the program opens before Run, which reports a wrong name.
  uring::SetDefaultIoBackend(IoBackendOfFlag().value_or(uring::IoBackend::kAuto));
}

void Service::SetFlagDefault(const char* name, const std::string& value) {
  const std::string result =
      gflags::SetCommandLineOptionWithMode(name, value.c_str(), gflags::SET_FLAGS_DEFAULT);
  CHECK(!result.empty()) << "there is no flag --" << name << " that takes " << value;
  ReadFlags();
}

int Service::Run(RequestHandler& handler, const FrameDecoder& decoder, const ServiceHooks& hooks) {
  const absl::Status status = RunServer(handler, decoder, hooks);
  return status.ok() ? EXIT_SUCCESS : Fail(status);
}

int Service::Fail(const absl::Status& status) const {
  std::fputs(absl::StrCat(program_, ": ", status.message(), "\n").c_str(), stderr);
  return EXIT_FAILURE;
}

absl::Status Service::RunServer(RequestHandler& handler, const FrameDecoder& decoder,
                                const ServiceHooks& hooks) {
  CHECK(!options_.listeners.empty()) << "a Service needs the first listener of its options";
  GYRE_RETURN_IF_ERROR(IoBackendOfFlag().status(), "--io_backend");
  Endpoint& first = options_.listeners[0].endpoint;
  if (first.listener_name.empty()) first.listener_name = kListenerName;
  GYRE_ASSIGN_OR_RETURN(first, EndpointOfFlag("--listen", FLAGS_listen, first.listener_name));
  for (ListenerOptions& listener : options_.listeners) {
    if (listener.frame_decoder == nullptr) listener.frame_decoder = &decoder;
    // The server would otherwise warn about an address that only Kafka's clients are told.
    if (listener.advertised_host.empty()) {
      listener.advertised_host = DefaultAdvertisedHost(listener.endpoint);
    }
  }
  SocketServer server(options_, handler);
  absl::Status status = Serve(server, hooks);
  server.Stop();
  tasks_.Stop();
  if (owes_on_stop_ && hooks.on_stop) hooks.on_stop();
  return status;
}

absl::Status Service::Serve(SocketServer& server, const ServiceHooks& hooks) {
  ServicePages pages(program_, server, options_, metrics_, hooks.health, hooks.live_flags);
  AdminServerOptions admin_options;
  std::unique_ptr<AdminServer> admin;
  if (!FLAGS_admin_listen.empty()) {
    GYRE_ASSIGN_OR_RETURN(admin_options.endpoint,
                          EndpointOfFlag("--admin_listen", FLAGS_admin_listen, "ADMIN"));
    AdminAccess& access = admin_options.access;
    GYRE_ASSIGN_OR_RETURN(access.host_names, ParseAdminHostNames(FLAGS_admin_host_names),
                          "--admin_host_names");
    access.checks_host = !access.host_names.empty();
    admin = std::make_unique<AdminServer>(admin_options, pages);
  }
  Succession succession(FLAGS_takeover_socket, server, admin.get());
  GYRE_RETURN_IF_ERROR(succession.AdoptSockets(options_, admin_options.endpoint));
  GYRE_RETURN_IF_ERROR(server.Open());
  if (hooks.on_start) GYRE_RETURN_IF_ERROR(hooks.on_start(server));
  owes_on_stop_ = true;
  GYRE_RETURN_IF_ERROR(server.Start());

  // Clients may have come from here on, so a failure drains as well.
  absl::Status status = tasks_.Start();
  if (status.ok() && admin != nullptr) status = admin->Start();
  if (status.ok()) status = succession.TakeOver();
  if (status.ok()) {
    std::printf("%s: listening on %s\n", program_.c_str(),
                AddressesOf(server, admin.get(), hooks).c_str());
    std::fflush(stdout);
    signals_.Wait();
  }

  // A probe must reach the successor, which is ready, and not this process.
  if (succession.StopOffering() && admin != nullptr) admin->Stop();
  signals_.EndAtNext("a second signal ends the process before its drain is over\n");
  pages.OnDraining();
  server.BeginDrain();
  succession.Release();
  if (hooks.on_drain) hooks.on_drain();
  if (!server.Drain(FLAGS_drain_timeout_ms)) {
    LOG(WARNING) << "closing " << server.connection_count()
                 << " connections after --drain_timeout_ms=" << FLAGS_drain_timeout_ms;
  }
  return status;
}

}  // namespace gyre
