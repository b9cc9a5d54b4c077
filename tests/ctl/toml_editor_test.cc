#include "ctl/init/toml_editor.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>
#include <toml++/toml.h>

#include <string>
#include <vector>

namespace metasrv::ctl {
namespace {

TEST(TomlEditor, KeepsCommentsAndLayoutAroundAChange) {
  TomlEditor file(
      "# ours\nname   = \"é\"  # why\n\n[raft]  # peers\njoin = [\n  \"a\",\n]\nsingle = true\n\n[log]\non = true");
  file.Set("name", TomlString("b"));
  file.Set("port", "1");
  file.Set("raft.join", TomlList({"a", "b"}));
  file.Erase("raft.single");
  file.Set("raft.id", "2");
  file.Set("backup.url", TomlString("/a"));
  EXPECT_EQ(
      "# ours\nname   = \"b\"  # why\nport = 1\n\n[raft]  # peers\njoin = [\"a\", \"b\"]\nid = 2\n\n[log]\non = "
      "true\n\n"
      "[backup]\nurl = \"/a\"\n",
      file.text());
}

TEST(TomlEditor, AppendsAndErasesTheTablesOfAnArray) {
  TomlEditor file("[[auth.logins]]\nuser = \"a\"\n\n# kept\n");
  file.AppendTable("auth.logins", {{"user", TomlString("b")}});
  file.EraseTable("auth.logins", 0);
  file.Set("auth.strict", "true");
  EXPECT_EQ("\n# kept\n\n[[auth.logins]]\nuser = \"b\"\n\n[auth]\nstrict = true\n", file.text());
}

RC_GTEST_PROP(TomlEditor, AnEditChangesOnlyItsKeyInEveryLayout, ()) {
  const auto text = *rc::gen::element<std::string>(
      "", "a = 1\n[t]\nb = 2\n[u]\nb = 3", "a = 1\r\n[t]\r\nb = 2\r\n", "t = {a = 1, b = 2}\n",
      "t.a = 1\nt.b = 2\nb = 3\n", "[t.sub]\na = 1\n", "[t]\n\"a\" = '''\nb = 1\n'''\n", "[[t.list]]\na = 1\n[u]\n");
  toml::table model = toml::parse(text);
  TomlEditor file(text);
  for (int steps = *rc::gen::inRange(1, 6); steps > 0; --steps) {
    const auto table_name = *rc::gen::element<std::string>("", "t");
    const auto key = *rc::gen::element<std::string>("a", "b");
    const std::string path = table_name.empty() ? key : table_name + "." + key;
    if (*rc::gen::arbitrary<bool>()) {
      const auto value = *rc::gen::element<std::string>("", "x", "\"\\\n\t\x7f", "é # ]");
      file.Set(path, TomlString(value));
      auto* table = table_name.empty() ? &model : model.emplace<toml::table>(table_name).first->second.as_table();
      table->insert_or_assign(key, value);
    } else {
      file.Erase(path);
      if (auto* table = table_name.empty() ? &model : model[table_name].as_table()) table->erase(key);
    }
    RC_ASSERT(toml::parse(file.text()) == model);
  }
}

}  // namespace
}  // namespace metasrv::ctl
