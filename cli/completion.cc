#include "cli/completion.h"

#include <CLI/Option.hpp>
#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <vector>

namespace walrus::cli {
namespace {

std::vector<const CLI::App*> commands_of(const CLI::App& app) {
  return app.get_subcommands([](const CLI::App* command) { return !command->get_name().empty(); });
}

std::vector<const CLI::Option*> options_of(const CLI::App& app) {
  return app.get_options([](const CLI::Option* option) { return option->nonpositional(); });
}

std::vector<const CLI::Option*> positionals_of(const CLI::App& app) {
  return app.get_options([](const CLI::Option* option) { return option->get_positional(); });
}

std::vector<std::string> flags_of(const CLI::Option& option) {
  std::vector<std::string> flags;
  for (const std::string& name : option.get_snames()) flags.push_back("-" + name);
  for (const std::string& name : option.get_lnames()) flags.push_back("--" + name);
  return flags;
}

std::vector<std::string> names_of(const CLI::App& command) {
  std::vector<std::string> names = command.get_aliases();
  names.push_back(command.get_name());
  return names;
}

bool takes_value(const CLI::Option& option) { return option.get_expected_max() > 0; }

/// Adds the line of one command to the `case` of the bash function, and those of its subcommands. `path` is the command
/// with its parents, `everywhere` are the options that every command accepts.
void add_cases(const CLI::App& app, const std::string& path, const std::vector<const CLI::Option*>& everywhere,
               std::string& cases) {
  std::vector<std::string> commands;
  for (const CLI::App* command : commands_of(app)) std::ranges::copy(names_of(*command), std::back_inserter(commands));
  std::vector<std::string> flags;
  std::vector<std::string> valued;
  auto options = options_of(app);
  if (!path.empty()) options.insert(options.end(), everywhere.begin(), everywhere.end());
  for (const CLI::Option* option : options) {
    std::ranges::copy(flags_of(*option), std::back_inserter(flags));
    if (takes_value(*option)) std::ranges::copy(flags_of(*option), std::back_inserter(valued));
  }
  std::vector<std::string> names;
  for (const CLI::Option* option : positionals_of(app)) {
    const std::string name = option->get_single_name();
    names.push_back(name == "topic" || name == "group" ? name : name == "of_topic" ? "group" : "-");
  }
  cases += fmt::format("    \"{}\") verbs=\"{}\"; flags=\"{}\"; valued=\"{}\"; names=({}) ;;\n", path,
                       fmt::join(commands, " "), fmt::join(flags, " "), fmt::join(valued, " "), fmt::join(names, " "));
  for (const CLI::App* command : commands_of(app)) {
    for (const std::string& name : names_of(*command)) {
      add_cases(*command, path.empty() ? name : fmt::format("{} {}", path, name), everywhere, cases);
    }
  }
}

constexpr std::string_view kBashHead = R"text(# bash completion for walrus-cli, made by `walrus-cli completion bash`
_walrus_cli_names() { # profile; or topic, or group TOPIC: of the cluster that the line names
  local -a ask
  local file=""
  if [ "$1" = profile ]; then
    for file in "${XDG_CONFIG_HOME:-$HOME/.config}"/walrus/*.toml; do
      [ -f "$file" ] || continue
      file="${file##*/}"
      printf '%s\n' "${file%.toml}"
    done
    return
  fi
  ask=("${typed[0]}")
  type "${typed[0]}" >/dev/null 2>&1 || ask=(walrus-cli)
  ask+=(--timeout 1)
  [ -z "$address" ] || ask+=(--addr "$address")
  [ -z "$profile" ] || ask+=(--profile "$profile")
  if [ "$1" = topic ]; then ask+=(topic list); else ask+=(group list ${2:+"$2"}); fi
  "${ask[@]}" 2>/dev/null </dev/null | awk 'NR > 1 && !seen[$1]++ { print $1 }'
}
_walrus_cli() {
  local line="$COMP_LINE" word="" quoted="" address="" asked_for="" given_topic="" called="" lead="" cut="" kind=""
  local profile="" verbs="" flags="" valued=""
  local -a typed names
  local i=0 last=0 given=0
  COMPREPLY=()
  # bash cuts words at : and = too; only where the line has a blank one ends.
  typed=("${COMP_WORDS[0]}")
  line="${line#"${COMP_WORDS[0]}"}"
  for ((i = 1; i <= COMP_CWORD; i++)); do
    word="${COMP_WORDS[i]}"
    if [[ -z "$line" || "$line" == [[:space:]]* ]]; then
      typed+=("$word")
      last=$((last + 1))
    else
      typed[last]="${typed[last]}$word"
    fi
    line="${line#"${line%%[![:space:]]*}"}"
    line="${line#"$word"}"
  done
  _walrus_cli_words ""
  for ((i = 1; i < last; i++)); do
    word="${typed[i]}"
    if [[ "$word" == --addr=* || "$word" == --bootstrap-server=* ]]; then
      address="${word#*=}"
    elif [[ "$word" == --profile=* ]]; then
      profile="${word#--profile=}"
    elif [[ "$word" == -* && " $valued " == *" $word "* ]]; then
      i=$((i + 1))
      ((i != last)) || asked_for="$word"
      [[ "$word" != --addr && "$word" != --bootstrap-server ]] || address="${typed[i]}"
      [ "$word" != --profile ] || profile="${typed[i]}"
    elif [[ "$word" == -* ]]; then
      continue
    elif [[ " $verbs " == *" $word "* ]]; then
      called="${called:+$called }$word"
      _walrus_cli_words "$called"
    else
      [ "$given" -gt 0 ] || given_topic="$word"
      given=$((given + 1))
    fi
  done
  word="${typed[last]}"
  if [ -n "$asked_for" ]; then
    [[ "$asked_for" != --group && "$asked_for" != -g ]] || kind=group
    [[ "$asked_for" != --topic && "$asked_for" != -t ]] || kind=topic
  elif [[ "$word" == --group=* ]]; then
    kind=group lead=--group=
  elif [[ "$word" != -* ]] && ((given < ${#names[@]})); then
    kind="${names[given]}"
  fi
  # An address with something in it that only the shell can tell: better no names than those of another cluster.
  [[ "$address" != *[\$\`]* ]] || kind=-
  [ "$asked_for" != --profile ] || kind=profile
  [[ "$word" != --profile=* ]] || kind=profile lead=--profile=
  if [[ "$kind" == topic || "$kind" == group || "$kind" == profile ]]; then
    # Of a word with : or = in it bash replaces only what stands behind.
    [[ "${COMP_WORDBREAKS-}" == *:* && "$word" == *[:=]* ]] && cut="${word%"${word##*[:=]}"}"
    # Whoever reaches the cluster names topics: compgen -W would expand, and so run, what stands in their names.
    while IFS= read -r line; do
      printf -v quoted %q "$line"
      [[ "$lead$line" == "$word"* || "$lead$quoted" == "$word"* ]] || continue
      quoted="$lead$quoted"
      COMPREPLY+=("${quoted#"$cut"}")
    done < <(_walrus_cli_names "$kind" "$given_topic")
  elif [ -z "$asked_for" ]; then
    COMPREPLY=($(compgen -W "$verbs $flags" -- "$word"))
  fi
}
_walrus_cli_words() {
  verbs="" flags="" names=()
  case "$1" in
)text";

std::string roff(std::string_view text) {
  std::string escaped;
  for (const char c : text) {
    if (c == '\\' || c == '-') escaped += '\\';
    escaped += c;
  }
  return escaped;
}

void add_options(const CLI::App& app, std::string& page) {
  for (const CLI::Option* option : positionals_of(app)) {
    if (option->get_group().empty()) continue;
    page += fmt::format(".TP\n\\fI{}\\fR\n{}\n", roff(option->get_name(true)), roff(option->get_description()));
  }
  for (const CLI::Option* option : options_of(app)) {
    if (option->get_group().empty()) continue;
    page += fmt::format(".TP\n\\fB{}\\fR\n{}\n", roff(fmt::format("{}", fmt::join(flags_of(*option), ", "))),
                        roff(option->get_description()));
  }
}

void add_commands(const CLI::App& app, const std::string& path, std::string& page) {
  for (const CLI::App* command : commands_of(app)) {
    if (command->get_group().empty()) continue;
    const std::string name = path.empty() ? command->get_name() : path + " " + command->get_name();
    page += fmt::format(".SS {}\n{}\n", roff(name), roff(command->get_description()));
    add_options(*command, page);
    add_commands(*command, name, page);
  }
}

}  // namespace

namespace {

std::string completion_functions(const CLI::App& app) {
  std::string cases;
  std::vector<const CLI::Option*> everywhere = options_of(app);
  std::erase_if(everywhere, [](const CLI::Option* option) { return !takes_value(*option); });
  add_cases(app, "", everywhere, cases);
  return std::string(kBashHead) + cases + "  esac\n}\n";
}

}  // namespace

std::string bash_completion(const CLI::App& app) {
  return completion_functions(app) + "complete -F _walrus_cli walrus-cli\n";
}

std::string zsh_completion(const CLI::App& app) {
  return "#compdef walrus-cli\n# made by `walrus-cli completion zsh`: the one for bash, through zsh's bashcompinit\n" +
         completion_functions(app) +
         R"text((( $+functions[compdef] )) || { autoload -Uz compinit && compinit; }
autoload -Uz bashcompinit && bashcompinit
complete -F _walrus_cli walrus-cli
# Found on the fpath it is run by the first Tab, which wants its answer.
[[ "${funcstack[1]}" != _walrus-cli ]] || _bash_complete -F _walrus_cli
)text";
}

std::string manual_page(const CLI::App& app) {
  std::string page =
      fmt::format(".TH WALRUS\\-CLI 1\n.SH NAME\nwalrus\\-cli \\- {}\n.SH SYNOPSIS\n", "talk to a Walrus cluster");
  page += ".B walrus\\-cli\n[\\fIoptions\\fR] [\\fIcommand\\fR \\&.\\|.\\|.]\n.SH DESCRIPTION\n" +
          roff(app.get_description()) + "\n";
  page += ".SH OPTIONS\n";
  add_options(app, page);
  page += ".SH COMMANDS\n";
  add_commands(app, "", page);
  return page;
}

}  // namespace walrus::cli
