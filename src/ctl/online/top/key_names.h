#pragma once

#include <expected>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "client/meta_client.h"
#include "ctl/offline/catalog/names.h"
#include "ctl/offline/terminal/terminal.h"

namespace metasrv::ctl::top {

// Adds the names of Databend's objects to the keys of a report. It reads them through a node's client port, and so with
// the caller's rights.
class KeyNames {
 public:
  // If `client_port` is empty, it is that of the node at `admin_port`. `clock` must outlive this object.
  KeyNames(std::string client_port, std::string admin_port, const io::Clock& clock)
      : client_port_(std::move(client_port)), admin_port_(std::move(admin_port)), clock_(clock) {}

  // Sets `object` in each row with a key, and sums the keys by table in `tables`. If the names cannot be read, it also
  // sets `names_error`.
  void AddTo(nlohmann::ordered_json& top);

 private:
  [[nodiscard]] CommandResult Connect();
  [[nodiscard]] CommandResult LookUp(const std::vector<std::string>& keys);

  std::string client_port_;
  const std::string admin_port_;
  const io::Clock& clock_;
  std::unique_ptr<client::MetaClient> client_;
  // These hold until `expiry_`, so that a live view adds few calls to those that it shows, and still sees a renaming.
  Names names_;
  std::set<std::string> asked_;
  CommandResult result_;
  Instant expiry_;
};

}  // namespace metasrv::ctl::top
