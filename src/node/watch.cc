#include "node/watch.h"

namespace metasrv::node {

WatchSpec ToWatchSpec(const meta::WatchRequest& request) {
  WatchSpec spec;
  spec.range.begin = request.key();
  spec.range.end = request.has_key_end() ? request.key_end() : request.key() + '\0';
  spec.filter = request.filter_type();
  return spec;
}

bool Passes(meta::WatchRequest::FilterType filter, bool leaves_record) {
  if (filter == meta::WatchRequest::UPDATE) return leaves_record;
  if (filter == meta::WatchRequest::DELETE) return !leaves_record;
  return true;
}

}  // namespace metasrv::node
