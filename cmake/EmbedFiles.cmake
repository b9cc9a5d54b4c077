# Writes the C++ source OUTPUT, which has the text of FILES below SOURCE (src/server/admin/embedded_files.h).
set(rows "")
foreach(name IN LISTS FILES)
  file(READ "${SOURCE}/${name}" text)
  string(APPEND rows "  if (path == \"${name}\") return R\"embedded(${text})embedded\";\n")
endforeach()
file(WRITE "${OUTPUT}" "#include \"server/admin/embedded_files.h\"

std::optional<std::string_view> metasrv::server::EmbeddedFile(std::string_view path) {
${rows}  return std::nullopt;
}
")
