#include "sim/checkers/process/audit_check.h"

#include <gtest/gtest.h>

#include "tests/sim/judge_support.h"

namespace metasrv::sim {
namespace {

TEST(AuditCheck, DemandsALineForEachRequest) {
  Verdict verdict;
  AuditCheck audit(NodeId(1), verdict);
  audit.OnLine(R"(AUDIT: allowed user=- address=a:1 action="leave node=7")");
  audit.ExpectAllowed("leave node=7");
  EXPECT_EQ(Broken(verdict), "");
  audit.ExpectAllowed("leave node=7");
  EXPECT_EQ(Broken(verdict), kAuditIsComplete.name);
}

TEST(AuditCheck, DemandsARefusalThatNamesItsCaller) {
  const auto check = [](const char* line) {
    Verdict verdict;
    AuditCheck audit(NodeId(1), verdict);
    audit.OnLine(line);
    audit.ExpectRefused();
    return Broken(verdict);
  };
  EXPECT_EQ(check(R"(AUDIT: refused user=- address=a:1 action="login")"), "");
  EXPECT_EQ(check(R"(AUDIT: refused user=- action="login")"), kAuditIsComplete.name);
  EXPECT_EQ(check(R"(AUDIT: allowed user=- address=a:1 action="login")"), kAuditIsComplete.name);
}

}  // namespace
}  // namespace metasrv::sim
