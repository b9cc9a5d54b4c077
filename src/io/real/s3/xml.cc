#include "io/real/s3/xml.h"

#include <algorithm>
#include <pugixml.hpp>
#include <sstream>

#include "common/hex.h"
#include "common/parse.h"
#include "io/real/s3/text.h"

namespace metasrv::io::s3 {
namespace {

// Returns the root element, or an empty node if the document is malformed or its root is not named `root`.
pugi::xml_node LoadRoot(pugi::xml_document& document, std::string_view xml, std::string_view root) {
  xml = TrimSpace(xml);  // a server sends spaces while it completes an upload
  if (!document.load_buffer(xml.data(), xml.size(), pugi::parse_default, pugi::encoding_utf8)) return {};
  return document.document_element().name() == root ? document.document_element() : pugi::xml_node();
}

std::string_view TextOf(pugi::xml_node parent, const char* name) { return parent.child_value(name); }

// Decodes a listed key. A server that honors encoding-type=url says so in the response, and writes a space as "+".
std::optional<std::string> KeyOf(pugi::xml_node root, std::string_view text) {
  std::string key(text);
  if (TextOf(root, "EncodingType") != "url") return key;
  std::ranges::replace(key, '+', ' ');
  return PercentDecode(key);
}

}  // namespace

std::optional<ErrorDocument> ParseError(std::string_view xml) {
  pugi::xml_document document;
  pugi::xml_node root = LoadRoot(document, xml, "Error");
  if (!root) root = document.child("ErrorResponse").child("Error");  // the error format of STS
  if (!root) return std::nullopt;
  return ErrorDocument{root.child_value("Code"), root.child_value("Message"), root.child_value("Region")};
}

bool IsDocument(std::string_view xml, std::string_view root) {
  pugi::xml_document document;
  return !LoadRoot(document, xml, root).empty();
}

std::optional<ObjectPage> ParseObjectPage(std::string_view xml) {
  pugi::xml_document document;
  const pugi::xml_node root = LoadRoot(document, xml, "ListBucketResult");
  if (!root) return std::nullopt;
  ObjectPage page;
  for (const pugi::xml_node content : root.children("Contents")) {
    auto key = KeyOf(root, TextOf(content, "Key"));
    const auto size = ParseNumber(TextOf(content, "Size"));
    if (!key || !size) return std::nullopt;
    page.objects.push_back({*std::move(key), *size, ParseTime(content.child_value("LastModified"))});
  }
  if (TextOf(root, "IsTruncated") == "false") return page;
  page.next_token = TextOf(root, "NextContinuationToken");
  if (page.next_token.empty()) return std::nullopt;
  return page;
}

std::optional<UploadPage> ParseUploadPage(std::string_view xml) {
  pugi::xml_document document;
  const pugi::xml_node root = LoadRoot(document, xml, "ListMultipartUploadsResult");
  if (!root) return std::nullopt;
  UploadPage page;
  for (const pugi::xml_node upload : root.children("Upload")) {
    page.uploads.push_back({upload.child_value("Key"), upload.child_value("UploadId")});
    // Without an id, the request to abort the upload would delete the object.
    if (page.uploads.back().id.empty()) return std::nullopt;
  }
  if (TextOf(root, "IsTruncated") == "true") {
    page.next = {root.child_value("NextKeyMarker"), root.child_value("NextUploadIdMarker")};
  }
  return page;
}

std::optional<std::string> ParseUploadId(std::string_view xml) {
  pugi::xml_document document;
  const std::string_view id = TextOf(LoadRoot(document, xml, "InitiateMultipartUploadResult"), "UploadId");
  return id.empty() ? std::nullopt : std::optional(std::string(id));
}

std::optional<Credentials> ParseRoleCredentials(std::string_view xml, const std::string& action) {
  pugi::xml_document document;
  const pugi::xml_node keys =
      LoadRoot(document, xml, action + "Response").child((action + "Result").c_str()).child("Credentials");
  const auto expiry = ParseTime(keys.child_value("Expiration"));
  if (!expiry) return std::nullopt;
  return Credentials{keys.child_value("AccessKeyId"), keys.child_value("SecretAccessKey"),
                     keys.child_value("SessionToken"), expiry};
}

std::string FormatPartList(const std::vector<std::string>& etags) {
  pugi::xml_document document;
  pugi::xml_node root = document.append_child("CompleteMultipartUpload");
  root.append_attribute("xmlns") = "http://s3.amazonaws.com/doc/2006-03-01/";
  for (std::size_t i = 0; i < etags.size(); ++i) {
    pugi::xml_node part = root.append_child("Part");
    part.append_child("PartNumber").text() = std::to_string(i + 1).c_str();
    part.append_child("ETag").text() = etags[i].c_str();
  }
  std::ostringstream text;
  document.save(text, "", pugi::format_raw);
  return text.str();
}

}  // namespace metasrv::io::s3
