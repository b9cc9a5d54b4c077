#include "ctl/online/cluster/result_json.h"

#include <gtest/gtest.h>

namespace metasrv::ctl {
namespace {

TEST(MetricsJson, KeepsTheEscapedCharactersOfALabel) {
  const std::string escaped = R"("a\nb\"c\\n")";  // OpenMetrics and JSON escape these characters alike.
  const std::string json = MetricsJson("calls{user=" + escaped + "} 1\n");
  EXPECT_TRUE(json.contains(escaped)) << json;
}

}  // namespace
}  // namespace metasrv::ctl
