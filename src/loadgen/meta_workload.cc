#include "loadgen/meta_workload.h"

#include <algorithm>
#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <stdexcept>

#include "json/request_json.h"
#include "loadgen/databend/meta_kv_client.h"
#include "loadgen/databend/table_operations.h"
#include "loadgen/semaphore.h"

namespace metasrv::loadgen {
namespace {

constexpr const char* kTransaction = "/meta.MetaService/Transaction";
constexpr const char* kRead = "/meta.MetaService/KvReadV1";
constexpr const char* kList = "/meta.MetaService/KvList";
constexpr std::uint64_t kKeysPerFill = 100;
constexpr std::uint32_t kReadsPerMillion = 900'000;  // of "mixed"

void AddPut(std::string key, std::string value, meta::TxnRequest& request) {
  meta::TxnPutRequest& put = *request.add_if_then()->mutable_put();
  put.set_key(std::move(key));
  put.set_value(std::move(value));
}

void AddAlwaysTrue(const std::string& key, meta::TxnRequest& request) {
  meta::TxnCondition& condition = *request.add_condition();
  condition.set_key(key);
  condition.set_seq(0);
  condition.set_expected(meta::TxnCondition::GE);
}

Call ToCall(const meta::TxnRequest& request) { return {kTransaction, request.SerializeAsString(), false, 1}; }

// An operation is a function; the parameters are in its captures.
class MetaWorkload final : public Workload {
 public:
  using Maker = std::function<Call(std::uint64_t worker, std::uint64_t number, Prng& random)>;
  explicit MetaWorkload(Maker maker, Duration pause = {}, std::uint64_t operations = 0)
      : maker_(std::move(maker)), pause_(pause), operations_(operations) {}

  [[nodiscard]] Call Make(std::uint64_t worker, std::uint64_t number, Prng& random) const override {
    return maker_(worker, number, random);
  }
  [[nodiscard]] Duration pause() const override { return pause_; }
  [[nodiscard]] std::uint64_t operations() const override { return operations_; }

 private:
  Maker maker_;
  Duration pause_;
  std::uint64_t operations_;
};

// Workers share the semaphores evenly.
class SemaphoreWorkload final : public Workload {
 public:
  SemaphoreWorkload(std::string prefix, std::uint64_t count, SemaphoreOptions options)
      : prefix_(std::move(prefix)), count_(count), options_(std::move(options)) {}

  [[nodiscard]] bool is_composite() const override { return true; }
  [[nodiscard]] std::expected<void, std::string> Perform(std::uint64_t worker, std::uint64_t number,
                                                         const CallTarget& target) const override {
    SemaphoreOptions options = options_;
    options.name = prefix_ + std::to_string(worker % count_);
    return UseSemaphore(options, std::to_string(worker) + "-" + std::to_string(number), target);
  }

 private:
  const std::string prefix_;
  const std::uint64_t count_;
  const SemaphoreOptions options_;
};

class TableWorkload final : public Workload {
 public:
  using Operation = std::function<Task<>(KvClient& kv, std::uint64_t worker, std::uint64_t number, Prng& random)>;
  explicit TableWorkload(Operation operation) : operation_(std::move(operation)) {}

  [[nodiscard]] bool is_chained() const override { return true; }
  Task<> Chain(std::uint64_t worker, std::uint64_t number, Prng& random, Connection& connection) const override {
    MetaKvClient kv(connection, ReadApi::kKvGetMany);
    co_await operation_(kv, worker, number, random);
  }

 private:
  const Operation operation_;
};

using Made = std::expected<std::unique_ptr<Workload>, std::string>;
using Json = nlohmann::json;

std::string WorkerPrefix(const WorkloadOptions& options, std::uint64_t worker) {
  return std::to_string(options.prefix) + "-" + std::to_string(worker);
}

std::string AnyKey(const WorkloadOptions& options, Prng& random) {
  return NumberedKey(options, random.Below(options.key_count));
}

Call Put(const WorkloadOptions& options, Prng& random) {
  meta::TxnRequest request;
  AddPut(AnyKey(options, random), RandomValue(options.value_size, random), request);
  return ToCall(request);
}

Call Get(const WorkloadOptions& options, Prng& random) {
  meta::RaftRequest request;
  request.set_data(json::ReadRequestJson(json::GetKv{AnyKey(options, random)}));
  return {kRead, request.SerializeAsString(), false, options.value_size};
}

Made MakeUpsertKv(const WorkloadOptions& options, const Json&) {
  return std::make_unique<MetaWorkload>([options](std::uint64_t worker, std::uint64_t number, Prng&) {
    const std::string key = WorkerPrefix(options, worker) + "-" + std::to_string(number);
    meta::TxnRequest request;
    AddAlwaysTrue(key, request);
    AddPut(key, key, request);
    return ToCall(request);
  });
}

Made MakeList(const WorkloadOptions& options, const Json& parameters) {
  std::optional<std::uint64_t> limit;
  if (parameters.contains("limit")) limit = parameters["limit"].get<std::uint64_t>();
  std::optional<std::string> prefix;
  if (parameters.contains("prefix")) prefix = parameters["prefix"].get<std::string>();
  const auto pause = Duration::Millis(parameters.value("interval_ms", std::int64_t{0}));
  return std::make_unique<MetaWorkload>(
      [options, limit, prefix](std::uint64_t worker, std::uint64_t, Prng&) {
        meta::KvListRequest request;
        request.set_prefix(prefix.value_or(WorkerPrefix(options, worker)));
        if (limit) request.set_limit(*limit);
        return Call{kList, request.SerializeAsString(), true};
      },
      pause);
}

Made MakeTableCopyFile(const WorkloadOptions& options, const Json& parameters) {
  const auto count = parameters.value("file_cnt", std::uint64_t{100});
  std::optional<std::uint64_t> ttl_ms;
  if (parameters.contains("ttl_ms")) ttl_ms = parameters["ttl_ms"].get<std::uint64_t>();
  return std::make_unique<MetaWorkload>(
      [options, count, ttl_ms](std::uint64_t worker, std::uint64_t number, Prng& random) {
        const std::string prefix = WorkerPrefix(options, worker) + "-" + std::to_string(number) + "-file-";
        meta::TxnRequest request;
        for (std::uint64_t i = 0; i < count; ++i) {
          AddPut(prefix + std::to_string(i), RandomValue(options.value_size, random), request);
          if (ttl_ms) request.mutable_if_then()->rbegin()->mutable_put()->set_ttl_ms(*ttl_ms);
        }
        return ToCall(request);
      });
}

Made MakeSemaphore(const WorkloadOptions& options, const Json& parameters) {
  SemaphoreOptions semaphore;
  semaphore.capacity = parameters.value("capacity", std::uint64_t{100});
  semaphore.time_based = parameters.value("time_based", false);
  semaphore.ttl = Duration::Millis(parameters.value("ttl_ms", std::int64_t{3000}));
  semaphore.hold = Duration::Millis(parameters.value("hold_ms", std::int64_t{100}));
  const auto count = parameters.value("semaphores", std::uint64_t{1});
  if (count == 0 || semaphore.capacity == 0 || semaphore.ttl < Duration::Millis(3)) {
    return std::unexpected("semaphores and capacity must be at least 1, ttl_ms at least 3");
  }
  return std::make_unique<SemaphoreWorkload>("sem-" + std::to_string(options.prefix) + "-", count, semaphore);
}

// An integer parameter; without `fallback` it is required. Throws std::invalid_argument.
std::uint64_t Integer(const Json& parameters, const std::string& name, std::optional<std::uint64_t> fallback,
                      std::uint64_t min, std::uint64_t max = UINT64_MAX) {
  const auto found = parameters.find(name);
  if (found == parameters.end() && fallback) return *fallback;
  if (found == parameters.end()) throw std::invalid_argument(name + " is required");
  if (found->is_number_unsigned() && min <= found->get<std::uint64_t>() && found->get<std::uint64_t>() <= max) {
    return found->get<std::uint64_t>();
  }
  throw std::invalid_argument(name + " is " + found->dump() + "; it must be an integer of at least " +
                              std::to_string(min) + (max == UINT64_MAX ? "" : " and at most " + std::to_string(max)));
}

TableLayout LayoutOf(const WorkloadOptions& options, const Json& parameters) {
  constexpr std::uint64_t kPaddingBytesMax = std::uint64_t{32} << 20U;
  const TableLayout defaults;
  return {options.prefix, Integer(parameters, "db_size", defaults.db_size, 1),
          Integer(parameters, "meta_size", defaults.meta_size, 0, kPaddingBytesMax)};
}

Made MakeCreateTables(const WorkloadOptions& options, const Json& parameters) {
  const TableLayout layout = LayoutOf(options, parameters);
  return std::make_unique<TableWorkload>([layout](KvClient& kv, std::uint64_t worker, std::uint64_t number, Prng&) {
    return CreateNextTable(kv, layout, worker, number);
  });
}

Made MakeBatchCreateTables(const WorkloadOptions& options, const Json& parameters) {
  constexpr std::uint64_t kBatchPaddingBytesMax = std::uint64_t{1} << 30U;
  const TableLayout layout = LayoutOf(options, parameters);
  const std::uint64_t batch = Integer(parameters, "batch", 1000, 1, kTablesPerBatchMax);
  if (batch * layout.meta_size > kBatchPaddingBytesMax) {
    throw std::invalid_argument("batch times meta_size is more than 1 GiB for one transaction; use a smaller batch");
  }
  return std::make_unique<TableWorkload>(
      [layout, batch](KvClient& kv, std::uint64_t worker, std::uint64_t number, Prng&) {
        return CreateTableBatch(kv, layout, batch, worker, number);
      });
}

Made MakeGetTableRand(const WorkloadOptions&, const Json& parameters) {
  const TableLayout layout{.prefix = Integer(parameters, "fill_prefix", std::nullopt, 0),
                           .db_size = Integer(parameters, "db_size", std::nullopt, 1)};
  const std::uint64_t workers = Integer(parameters, "fill_clients", std::nullopt, 1);
  const std::uint64_t tables = Integer(parameters, "tables_per_client", std::nullopt, 1);
  return std::make_unique<TableWorkload>(
      [layout, workers, tables](KvClient& kv, std::uint64_t, std::uint64_t, Prng& random) {
        return GetRandomTable(kv, layout, workers, tables, random);
      });
}

Made MakePut(const WorkloadOptions& options, const Json&) {
  return std::make_unique<MetaWorkload>(
      [options](std::uint64_t, std::uint64_t, Prng& random) { return Put(options, random); });
}

Made MakeGet(const WorkloadOptions& options, const Json&) {
  return std::make_unique<MetaWorkload>(
      [options](std::uint64_t, std::uint64_t, Prng& random) { return Get(options, random); });
}

Made MakeTxn(const WorkloadOptions& options, const Json&) {
  return std::make_unique<MetaWorkload>([options](std::uint64_t, std::uint64_t, Prng& random) {
    const std::string key = AnyKey(options, random);
    meta::TxnRequest request;
    AddAlwaysTrue(key, request);
    AddPut(key, RandomValue(options.value_size, random), request);
    request.add_else_then()->mutable_get()->set_key(key);
    return ToCall(request);
  });
}

Made MakeMixed(const WorkloadOptions& options, const Json&) {
  return std::make_unique<MetaWorkload>([options](std::uint64_t, std::uint64_t, Prng& random) {
    return random.Chance(kReadsPerMillion) ? Get(options, random) : Put(options, random);
  });
}

// Each worker writes its share of the keys in order.
Made MakeFill(const WorkloadOptions& options, const Json&) {
  const std::uint64_t calls = (options.key_count + kKeysPerFill - 1) / kKeysPerFill;
  const std::uint64_t per_worker = (calls + options.workers - 1) / options.workers;
  return std::make_unique<MetaWorkload>(
      [options, per_worker](std::uint64_t worker, std::uint64_t number, Prng& random) {
        const std::uint64_t first = ((worker - 1) * per_worker + number) * kKeysPerFill;
        meta::TxnRequest request;
        for (std::uint64_t i = first; i < first + kKeysPerFill; ++i) {
          AddPut(NumberedKey(options, i), RandomValue(options.value_size, random), request);
        }
        return ToCall(request);
      },
      Duration(), per_worker);
}

struct Operation {
  const char* name;
  Made (*make)(const WorkloadOptions&, const Json&);
};
constexpr Operation kOperations[] = {{"upsert_kv", MakeUpsertKv},
                                     {"list", MakeList},
                                     {"semaphore", MakeSemaphore},
                                     {"table_copy_file", MakeTableCopyFile},
                                     {"create_tables", MakeCreateTables},
                                     {"batch_create_tables", MakeBatchCreateTables},
                                     {"get_table_rand", MakeGetTableRand},
                                     {"put", MakePut},
                                     {"get", MakeGet},
                                     {"txn", MakeTxn},
                                     {"mixed", MakeMixed},
                                     {"fill", MakeFill}};

Made MakeMeta(const WorkloadOptions& options) {
  const auto* found = std::ranges::find_if(kOperations, [&](const Operation& one) { return options.rpc == one.name; });
  if (found == std::end(kOperations)) {
    std::string names;
    for (const Operation& one : kOperations) names += std::string(names.empty() ? "" : ", ") + one.name;
    return std::unexpected("unknown rpc \"" + options.rpc + "\"; there are: " + names);
  }
  const Json parameters = options.parameters.empty() ? Json::object() : Json::parse(options.parameters, nullptr, false);
  if (!parameters.is_object()) return std::unexpected("the parameters of " + options.rpc + " are not a JSON object");
  try {
    return found->make(options, parameters);
  } catch (const std::exception& error) {
    return std::unexpected("bad parameters of " + options.rpc + ": " + error.what());
  }
}

}  // namespace

Protocol MetaProtocol() { return {.logs_in = true, .make = MakeMeta}; }

}  // namespace metasrv::loadgen
