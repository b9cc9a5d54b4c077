#include "backup/import/verify.h"

#include <absl/strings/str_replace.h>
#include <gtest/gtest.h>

#include "sm/state_hash.h"
#include "tests/backup/document.h"

namespace metasrv::backup {
namespace {

std::expected<VerifyReport, ImportError> Verify(const Lines& lines) {
  Verifier verifier;
  for (const std::string& line : lines) {
    if (auto added = verifier.Add(line); !added) return std::unexpected(added.error());
  }
  return verifier.Finish();
}

Lines Healthy() { return ReadLines("backup/cases/cluster_data.out.jsonl"); }

// The findings of a healthy document in which `from` is replaced by `to`, one per line.
std::string FindingsAfter(const std::string& from, const std::string& to) {
  Lines lines = Healthy();
  bool changed = false;
  for (std::string& line : lines) {
    const std::size_t at = line.find(from);
    if (at == std::string::npos) continue;
    line.replace(at, from.size(), to);
    changed = true;
  }
  EXPECT_TRUE(changed) << from;
  std::erase(lines, "");
  const auto report = Verify(lines);
  if (!report) return "refused: " + report.error().reason;
  std::string text;
  for (const Anomaly& finding : report->findings) {
    text += finding.text + (finding.line == 0 ? "" : " @" + std::to_string(finding.line)) + "\n";
  }
  for (const Anomaly& warning : report->warnings) text += "WARN: " + warning.text + "\n";
  return text;
}

void ExpectFinding(const std::string& from, const std::string& to, const std::string& what) {
  const std::string found = FindingsAfter(from, to);
  EXPECT_NE(found.find(what), std::string::npos) << found;
}

std::string LineWith(const std::string& part) {
  for (const std::string& line : Healthy()) {
    if (line.find(part) != std::string::npos) return line;
  }
  ADD_FAILURE() << part;
  return "";
}

TEST(Verify, FindsNothingInGenuineBackups) {
  for (const char* file :
       {"data/databend-export-v003.jsonl", "data/databend-export-v004.jsonl",
        "backup/cases/v003_with_every_normalisation.in.jsonl", "backup/cases/v003_with_every_normalisation.out.jsonl",
        "backup/cases/cluster_data.out.jsonl"}) {
    const auto report = Verify(ReadLines(file));
    ASSERT_TRUE(report.has_value()) << file << report.error().reason;
    for (const Anomaly& finding : report->findings) ADD_FAILURE() << file << ": " << finding.text;
  }
}

TEST(Verify, CountsWhatIsThereAndNamesTheEndsOfTheLog) {
  const auto report = Verify(Healthy());
  ASSERT_TRUE(report.has_value());
  EXPECT_EQ(report->entries, 2u);
  EXPECT_EQ(ToString(report->first_entry.value()), "T3-N2.40");
  EXPECT_EQ(ToString(report->last_entry.value()), "T3-N2.41");
  EXPECT_EQ(ToString(report->purged.value()), "T2-N1.39");
  EXPECT_EQ(report->nodes.size(), 2u);
  EXPECT_EQ(report->records, 1u);
  EXPECT_EQ(report->last_seq, 5u);
}

TEST(Verify, GivesTheStateHashOfTheStateThatAnImportLeaves) {
  for (const char* file : {"data/databend-export-v003.jsonl", "data/databend-export-v004.jsonl"}) {
    const Lines lines = ReadLines(file);
    const auto report = Verify(lines);
    const auto directory = Import(lines);
    ASSERT_TRUE(report.has_value() && directory.has_value());
    EXPECT_EQ(report->import.state_hash, sm::ComputeStateHash((*directory)->state));
    EXPECT_EQ(report->import.state_hash, sm::ReadStateHash((*directory)->state));
    EXPECT_EQ(report->import.state_hash, (*directory)->report.state_hash);
    EXPECT_NE(report->import.state_hash, 0u);
  }
}

TEST(Verify, RefusesWhatAnImportRefuses) {
  Lines lines = Healthy();
  lines[5] = "not json";
  EXPECT_EQ(Verify(lines).error().line, 6u);
  lines = Healthy();
  lines.erase(lines.begin() + 5);
  EXPECT_NE(Verify(lines).error().reason.find("not consecutive"), std::string::npos);
  EXPECT_EQ(Verify({}).error().reason, "no data found");
  lines = Healthy();
  lines.push_back(lines.back());
  EXPECT_NE(Verify(lines).error().reason.find("duplicate key"), std::string::npos);
}

TEST(Verify, FindsASequenceNumberAboveTheLastOne) {
  ExpectFinding(R"("key":"generic-kv","value":5)", R"("key":"generic-kv","value":4)",
                "seq 5, above the last sequence number 4");
  ExpectFinding(R"({"seq":5,)", R"({"seq":0,)", "has seq 0");
}

TEST(Verify, OnlyWarnsOfASoleVoterThatTookWritesBeforeItHadRegistered) {
  Lines lines = Healthy();
  std::erase(lines, LineWith(R"("Nodes":{"key":2)"));
  EXPECT_EQ(Verify(lines).value().findings.size(), 1U);
  for (std::string& line : lines) absl::StrReplaceAll({{R"("configs":[[1,2]])", R"("configs":[[2]])"}}, &line);
  EXPECT_TRUE(Verify(lines).value().findings.empty());
}

TEST(Verify, TellsAnEmptyStateBeforeTheFirstRegistrationFromATruncatedOne) {
  const auto findings_after = [](const std::string& payload) {
    const std::string first = R"("log_id":{"leader_id":{"term":0,"node_id":0},"index":0})";
    const std::string second = R"({"leader_id":{"term":1,"node_id":1},"index":1})";
    const std::string members = R"({"configs":[[1]],"nodes":{"1":{}}})";
    const auto report = Verify({
        LineWith("DataHeader"),
        R"(["raft_log",{"LogEntry":{)" + first + R"(,"payload":{"Membership":)" + members + "}}}]",
        R"(["raft_log",{"LogEntry":{"log_id":)" + second + R"(,"payload":)" + payload + "}}]",
        LineWith("Sequences"),
        R"(["state_machine/0",{"StateMachineMeta":{"key":"LastApplied","value":{"LogId":)" + second + "}}}]",
        R"(["state_machine/0",{"StateMachineMeta":{"key":"LastMembership","value":{"Membership":{)" + first +
            R"(,"membership":)" + members + "}}}}]",
    });
    return report.value().findings.size();
  };
  EXPECT_EQ(findings_after(R"("Blank")"), 0U);
  EXPECT_EQ(findings_after(R"({"Normal":{"cmd":{"AddNode":{"node_id":1,"node":{"name":"1",)"
                           R"("endpoint":{"addr":"a","port":1}},"overriding":true}}}})"),
            1U);
}

TEST(Verify, FindsMembersWithoutAnAddressAndVotersThatAreNoMembers) {
  ExpectFinding(LineWith(R"("Nodes":{"key":2)"), "", "member 2 is not in `Nodes`");
  ExpectFinding(R"("configs":[[1,2]],"nodes":{"1":{},"2":{}})", R"("configs":[[1,2]],"nodes":{"1":{}})",
                "voter 2 is not a member");
  ExpectFinding(R"("configs":[[1,2]],"nodes":{"1":{},"2":{}})", R"("configs":[],"nodes":{})", "no members");
  ExpectFinding(R"({"log_id":{"leader_id":{"term":1,"node_id":1},"index":9})",
                R"({"log_id":{"leader_id":{"term":3,"node_id":2},"index":41})", "which is not applied");
}

TEST(Verify, FindsALogThatDoesNotFitItsState) {
  const std::string applied = R"("LogId":{"leader_id":{"term":3,"node_id":2},"index":40})";
  ExpectFinding(applied, R"("LogId":{"leader_id":{"term":2,"node_id":1},"index":38})", "what is between them is lost");
  ExpectFinding(applied, R"("LogId":{"leader_id":{"term":3,"node_id":2},"index":42})", "ahead of the log");
  ExpectFinding(applied, R"("LogId":{"leader_id":{"term":2,"node_id":2},"index":40})",
                "LastApplied is T2-N2.40, but the log has T3-N2.40 there");
  ExpectFinding(applied, R"("LogId":{"leader_id":{"term":2,"node_id":2},"index":39})",
                "but the log has T2-N1.39 there");
  ExpectFinding(LineWith("LastApplied"), "", "records but no LastApplied");
  ExpectFinding(R"(["raft_log",{"Committed":{"leader_id":{"term":3,"node_id":2},"index":41})",
                R"(["raft_log",{"Committed":{"leader_id":{"term":3,"node_id":2},"index":44})", "beyond everything");
  ExpectFinding(R"(["raft_log",{"Vote":{"leader_id":{"term":3)", R"(["raft_log",{"Vote":{"leader_id":{"term":2)",
                "WARN: the vote is of term 2");
}

TEST(Verify, FindsALogWithoutItsBeginning) {
  ExpectFinding(LineWith("Purged"), "", "");
  Lines lines = Document({LineWith(R"("index":40},"payload")")});
  const auto report = Verify(lines);
  ASSERT_TRUE(report.has_value());
  ASSERT_EQ(report->findings.size(), 1u);
  EXPECT_NE(report->findings[0].text.find("begins after index 39"), std::string::npos);
}

std::string Expiry(int time_ms, int seq, const std::string& key) {
  return R"(["state_machine/0",{"Expire":{"key":{"time_ms":)" + std::to_string(time_ms) + R"(,"seq":)" +
         std::to_string(seq) + R"(},"value":{"seq":1,"key":")" + key + R"("}}}])";
}

std::string Record(const std::string& key, int seq, int expire_at) {
  return R"(["state_machine/0",{"GenericKV":{"key":")" + key + R"(","value":{"seq":)" + std::to_string(seq) +
         R"(,"meta":{"expire_at":)" + std::to_string(expire_at) + R"(},"data":[]}}}])";
}

// The findings about these state lines, without those about what else is missing.
std::vector<std::string> ExpiryFindings(const Lines& lines) {
  const auto report = Verify(Document(lines));
  std::vector<std::string> texts;
  if (!report) return {report.error().reason};
  for (const Anomaly& finding : report->findings) {
    if (finding.text.find("expir") != std::string::npos) texts.push_back(finding.text);
  }
  return texts;
}

TEST(Verify, PairsExpiryEntriesWithRecordsInAnyOrder) {
  EXPECT_TRUE(
      ExpiryFindings({Expiry(7000, 1, "a"), Expiry(8000, 2, "b"), Record("a", 1, 7), Record("b", 2, 8)}).empty());
  const auto no_record = ExpiryFindings({Expiry(7000, 1, "a"), Expiry(8000, 2, "b"), Record("b", 2, 8)});
  ASSERT_EQ(no_record.size(), 1u);
  EXPECT_NE(no_record[0].find("expiry entry (7000, 1) has no record"), std::string::npos);
  const auto no_entry = ExpiryFindings({Expiry(8000, 2, "b"), Record("a", 1, 7), Record("b", 2, 8)});
  ASSERT_EQ(no_entry.size(), 1u);
  EXPECT_NE(no_entry[0].find("the record with seq 1 expires at 7000 ms"), std::string::npos);
  EXPECT_EQ(ExpiryFindings({Expiry(7000, 1, "a"), Record("other", 1, 7)}).size(), 2u) << "of another key";
}

TEST(Verify, ListsTheFirstFindingsAndCountsTheRest) {
  Lines lines;
  for (int i = 1; i <= 1500; ++i) lines.push_back(Expiry(1000 * i, i, "k"));
  const auto report = Verify(Document(lines));
  ASSERT_TRUE(report.has_value());
  EXPECT_EQ(report->findings.size(), kFindingsMax);
  EXPECT_EQ(report->findings_total, 1501u) << "and the missing records";
  EXPECT_NE(report->findings[1].text.find("(1000, 1)"), std::string::npos);
  for (int i = 1501; i <= 20000; ++i) lines.push_back(Expiry(1000 * i, i, "k"));
  EXPECT_GE(Verify(Document(lines))->findings_total, 1u);
}

TEST(Verify, WarnsOfRowsOutOfOrder) {
  const auto report =
      Verify(Document({Record("b", 1, 7), Record("a", 2, 8), Expiry(8000, 2, "a"), Expiry(7000, 1, "b")}));
  ASSERT_TRUE(report.has_value());
  std::string texts;
  for (const Anomaly& warning : report->warnings) texts += warning.text + "\n";
  EXPECT_NE(texts.find("key `a` does not follow key `b`"), std::string::npos) << texts;
  EXPECT_NE(texts.find("expiry entry (8000, 2) comes after the records"), std::string::npos) << texts;
  EXPECT_NE(texts.find("expiry entry (7000, 1) does not follow (8000, 2)"), std::string::npos) << texts;
}

TEST(Verify, RefusesAKeyThatComesTwiceFarApart) {
  const auto report = Verify(Document({Record("a", 1, 7), Record("b", 2, 8), Record("a", 3, 9)}));
  EXPECT_EQ(report.error().reason, "duplicate key `a`");
}

TEST(Verify, NamesMissingLinesBeforeTheirConsequences) {
  const auto report = Verify(Document({Expiry(7000, 1, "a")}));
  EXPECT_NE(report.value().findings.at(0).text.find("may be cut short"), std::string::npos);
  EXPECT_NE(Verify(Document({})).value().findings.at(0).text.find("holds nothing"), std::string::npos);
}

TEST(Verify, RefusesASeqThatCouldWrapButNoneThatABumpReaches) {
  const std::string line = LineWith("Sequences");
  const auto with_seq = [&line](std::uint64_t seq) {
    return FindingsAfter(line, line.substr(0, line.rfind(':') + 1) + std::to_string(seq) + "}}]");
  };
  EXPECT_EQ(with_seq(INT64_MAX), "");
  EXPECT_TRUE(with_seq(UINT64_MAX - 1).starts_with("refused: the last sequence number 18446744073709551614 is above"));
}

}  // namespace
}  // namespace metasrv::backup
