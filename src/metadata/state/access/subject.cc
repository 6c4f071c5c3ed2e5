#include "metadata/state/access/subject.h"

#include <cstddef>
#include <string>

namespace walrus::metadata {

bool same_subject(std::string_view written, std::string_view subject) {
  if (written == subject) return true;
  for (const char c : subject) {
    if (written.empty() || written.front() != c) return false;
    written.remove_prefix(c == ',' && written.starts_with(", ") ? 2 : 1);
  }
  return written.empty();
}

bool has_common_name(std::string_view subject, std::string_view name) {
  constexpr std::string_view kKeyword = "CN=";
  std::string attribute;
  for (std::size_t i = 0; i < subject.size(); ++i) {
    for (attribute.clear(); i < subject.size() && subject[i] != ',' && subject[i] != '+'; ++i) {
      if (subject[i] == '\\' && i + 1 < subject.size()) ++i;
      attribute += subject[i];
    }
    if (attribute.starts_with(kKeyword) && std::string_view(attribute).substr(kKeyword.size()) == name) return true;
  }
  return false;
}

}  // namespace walrus::metadata
