// The table of walrusd's settings: name, default, meaning, and how its text becomes a value.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/units.h"
#include "server/config.h"

namespace walrus::server {

struct Setting {
  std::string name;           ///< "client-port": flag --client-port, and the key in the file
  std::string variable = {};  ///< "WALRUS_CLIENT_PORT"; settings() derives it from the name
  std::string value = {};     ///< what kind of value, for the help: "PORT"; empty: a switch
  std::string default_text = {};
  std::string help;
  /// Parses one value into the configuration; the error lists the valid values.
  std::function<Status(Config& config, const std::string& text)> assign;
  bool many = false;            ///< may be given more than once
  bool keeps_commas = false;    ///< with `many`: a comma is part of a value
  std::string other_flag = {};  ///< an alias from the original Walrus: "--port"

  Unit unit() const {
    return value == "BYTES" ? Unit::kBytes
           : value == "MS"  ? Unit::kMilliseconds
           : value == "S"   ? Unit::kSeconds
                            : Unit::kNone;
  }
};

const std::vector<Setting>& settings();

/// Logs each setting that differs in `now`, and copies those that can change at run time into `in_force`. Returns true
/// if it copied any.
bool note_changed_settings(std::vector<Origin>& in_force, const std::vector<Origin>& now);

}  // namespace walrus::server
