#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "server/access/exposure.h"

namespace metasrv::server {

// A member as the others and it itself describe it. Members that do not answer have only the first three.
struct MemberView {
  std::uint64_t id = 0;
  std::string address;
  std::string silence;   // why it does not answer; empty: it does
  bool is_known = true;  // it tells how it is; earlier versions do not
  std::string version;
  std::string state;
  std::uint64_t term = 0;
  std::set<std::uint64_t> voters;
  std::string cluster;  // empty: not told
  std::string rival;    // leads another cluster that has this node as a member
  std::string waiting;  // why it does not count as a member yet, with the remedy; empty: it counts
  std::uint64_t entries = 0;
  std::uint64_t applied = 0;
  std::string disk;
  std::string shortage;
  bool quarantined = false;
  std::uint64_t disputes = 0;
  bool installing = false;
  std::uint64_t clock_ms = 0;  // its wall clock when it was asked, in ms since 1970; 0: not told
  std::vector<access::Warning> access_warnings;
  std::string archive_url;     // empty: the archive is off
  std::string archive_key_id;  // empty: it is not encrypted
  std::vector<access::Warning> archive_warnings;
};

// What is not well, in a sentence, and what to do about it.
struct Finding {
  bool is_urgent = false;  // clients notice it, or soon will
  std::string text;
  std::string remedy;

  friend bool operator==(const Finding&, const Finding&) = default;
};

// The urgent ones first. Empty: all is well.
[[nodiscard]] std::vector<Finding> FindTroubles(const std::vector<MemberView>& members);

}  // namespace metasrv::server
