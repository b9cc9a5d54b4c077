#include "sim/checkers/reports/report_reading.h"

#include <gtest/gtest.h>

namespace metasrv::sim {
namespace {

std::string MalformedLine(const std::string& text) { return ReadMetrics(text + "# EOF\n").value("malformed", ""); }

TEST(ReadMetrics, GivesEachSampleByItsSeries) {
  const auto samples = ReadMetrics("# HELP a Help.\n# TYPE a counter\na_total{to=\"1\"} 7\n# EOF\n");
  EXPECT_EQ(samples.at("a_total{to=\"1\"}"), 7);
  EXPECT_FALSE(samples.contains("malformed"));
}

TEST(ReadMetrics, NamesTheFirstLineThatBreaksTheFormat) {
  EXPECT_EQ(MalformedLine("# HELP a Help.\n# TYPE a counter\na 1\n"), "a 1");
  EXPECT_EQ(MalformedLine("# HELP a Help.\n# TYPE a gauge\na 1\na 2\n"), "a 2");
  EXPECT_EQ(MalformedLine("# TYPE a gauge\na 1\n"), "# TYPE a gauge");
  const std::string histogram = "# HELP h Help.\n# TYPE h histogram\nh_sum 1.0\nh_count 2\nh_bucket{le=\"1.0\"} 2\n";
  EXPECT_EQ(MalformedLine(histogram + "h_bucket{le=\"+Inf\"} 2\n"), "");
  EXPECT_EQ(MalformedLine(histogram + "h_bucket{le=\"+Inf\"} 3\n"), "h_bucket{le=\"+Inf\"} 3");
  EXPECT_EQ(MalformedLine(histogram + "h_bucket{le=\"2.0\"} 1\n"), "h_bucket{le=\"2.0\"} 1");
}

}  // namespace
}  // namespace metasrv::sim
