// The command lines of produce, tail, consume and redrive.
#include <CLI/CLI.hpp>

#include <charconv>
#include <functional>
#include <string>
#include <string_view>

#include "base/limits.h"
#include "cli/command_line.h"
#include "cli/flag_helpers.h"
#include "record_json/spellings.h"

namespace walrus::cli {
namespace {

constexpr const char* kOnlyForText = "--key-separator and --null are for --format text";

/// Reads \t, \r, \0, \xNN and \\, which a shell passes on as they are.
std::string without_escapes(const std::string& typed) {
  constexpr std::string_view kLetters = "tr0\\";
  constexpr std::string_view kMeanings("\t\r\0\\", 4);
  std::string text;
  for (std::size_t i = 0; i < typed.size(); ++i) {
    const std::string_view rest = std::string_view(typed).substr(i + 1);
    unsigned char byte = 0;
    if (typed[i] == '\\' && !rest.empty() && kLetters.contains(rest.front())) {
      text += kMeanings[kLetters.find(typed[++i])];
    } else if (typed[i] == '\\' && rest.size() >= 3 && rest.front() == 'x' &&
               std::from_chars(&rest[1], rest.data() + 3, byte, 16).ptr == rest.data() + 3) {
      text += static_cast<char>(byte);
      i += 3;
    } else {
      text += typed[i];
    }
  }
  return text;
}

CLI::Option* add_key_separator(CLI::App* command, std::string& separator, const char* description) {
  return command->add_option("--key-separator,-K", separator, description)->transform(without_escapes);
}

CLI::Option* add_format(CLI::App* command, const char* description, const std::function<void()>& choose_json) {
  const auto choose = [choose_json](const std::string& format) {
    if (format == "json") choose_json();
  };
  return command->add_option_function<std::string>("--format", choose, description)
      ->transform(CLI::IsMember({"text", "json"}, CLI::ignore_case));
}

void add_summary_flags(CLI::App* command, Progress::Style& style) {
  auto* json = command->add_flag_callback(
      "--summary-json", [&style] { style = Progress::Style::kJson; }, "the summary on stderr as one line of JSON");
  auto* former = command->add_flag_callback("--json", [&style] { style = Progress::Style::kJson; })->group(kHidden);
  command->add_flag_callback(
             "--quiet,-q", [&style] { style = Progress::Style::kQuiet; }, "no summary, no progress")
      ->excludes(json)
      ->excludes(former);
}

/// Adds the topic, and --partition. `name` gets the topic's name, or that of its partition.
CLI::App* add_reading_command(CLI::App& app, CommandLine& line, Command command, std::string& name, const char* verb,
                              const char* description) {
  auto* sub = app.add_subcommand(verb, description);
  add_word(sub, "topic", line.topic, "the topic");
  auto* partition = sub->add_option("--partition,-p", "only this partition")
                        ->type_name("N")
                        ->check(CLI::Range(0U, limits::kMaxPartitions - 1U).description(""));
  return sub->callback([&line, &name, command, partition, sub] {
    line.command = command;
    const LineOptions& lines = line.reading.lines;
    if ((lines.format == LineOptions::Format::kJson && lines.nulls) ||
        (lines.format != LineOptions::Format::kText && !lines.key_separator.empty())) {
      throw CLI::ValidationError(kOnlyForText);
    }
    const bool is_search = !line.reading.lines.filter.accepts_all() || !line.reading.until.empty();
    line.reading.last_after_from = is_search && sub->count("--last") > 0;
    if (is_search && sub->count("--last") == 0 && line.reading.from.empty()) line.reading.from = "earliest";
    name = partition->count() > 0 ? line.topic + "#" + std::to_string(partition->as<unsigned>()) : line.topic;
  });
}

void add_line_flags(CLI::App* command, LineOptions& lines) {
  add_format(command, "text: the value. json: all of each record, as produce --format json reads it",
             [&lines] { lines.format = LineOptions::Format::kJson; });
  add_key_separator(command, lines.key_separator, "text: write the key and this before the value, as in '\\t'");
  command->add_flag("--null,-Z", lines.nulls, "text: write NULL for a null value, not an empty line");
  command->add_flag("--decode", lines.decodes,
                    "show Avro, Protobuf and JSON Schema records as JSON; a terminal gets text so anyway");
  command->add_option("--schema-registry-url", lines.registry.url, "decode by this registry, not by that of the nodes")
      ->each([&lines](const std::string&) { lines.decodes = true; })
      ->check([](const std::string& url) {
        const Status checked = schema_registry::check_url(url);
        return checked ? std::string() : checked.error().detail;
      });
  command->add_option("--schema-registry-user-file", lines.registry.user_file, "a file with NAME:PASSWORD for it")
      ->needs("--schema-registry-url");
  command->add_option("--schema-registry-ca", lines.registry.ca_file, "the CA of its certificate")
      ->needs("--schema-registry-url");
}

void add_filter_flags(CLI::App* command, RecordFilter& filter) {
  command->add_option_function<std::string>(
      "--key,-k", [&filter](const std::string& key) { filter.key = key; }, "only records with this key");
  add_repeated(command, "--header,-H", filter.headers, "only records with this header: NAME or NAME=VALUE");
  command
      ->add_option_function<std::string>(
          "--contains", [&filter](const std::string& text) { filter.texts = record_json::spellings_of(text); },
          "only records with this text in their key, value or headers")
      ->check(reject_empty);
}

void add_produce(CLI::App& app, CommandLine& line) {
  ProduceOptions& options = line.produce;
  auto* produce = app.add_subcommand("produce", "write every line of stdin as a record");
  produce->callback([&line, produce] {
    line.produce.has_format = produce->count("--format") > 0;
    line.command = Command::kProduce;
    line.produce.topic = line.topic;
    if (line.produce.json && (line.produce.nulls || !line.produce.key_separator.empty())) {
      throw CLI::ValidationError(kOnlyForText);
    }
  });
  add_word(produce, "topic", line.topic, "the topic; it is created unless it exists");
  add_format(produce,
             R"(text: a line is a value. json: a line is a record, as in {"key":"k","headers":{"a":"1"},"value":"v"})",
             [&options] { options.json = true; });
  add_key_separator(produce, options.key_separator,
                    "text: the part of a line before it is the record's key, as in '\\t'");
  produce->add_option_function<std::string>(
      "--key,-k", [&options](const std::string& key) { options.key = key; }, "the key of records that have none");
  add_repeated(produce, "--header,-H", options.headers, "NAME=VALUE, added to each record")
      ->check([](const std::string& header) { return header.contains('=') ? "" : "it is NAME=VALUE"; });
  produce->add_option("--partition,-p", options.partition, "all records go to this partition, whatever their keys");
  produce->add_flag("--null,-Z", options.nulls,
                    "text: store an empty value as null, which deletes its key when compacted");
  produce->add_flag("--new-times", options.new_times, "json: ignore the timestamps of the lines");
  produce->add_flag("--binary", options.binary, kBinaryHelp);
  produce->add_flag_callback(
      "--no-create,--no-register", [&options] { options.register_topic = false; }, "do not create the topic");
  add_summary_flags(produce, options.style);
}

void add_tail(CLI::App& app, CommandLine& line) {
  ReadingOptions& options = line.reading;
  auto* tail = add_reading_command(app, line, Command::kTail, options.topic, "tail",
                                   "show, search or follow the records of a topic; moves no group");
  tail->add_option("--last,-n", options.last,
                   "how many of the last records, or matches, per partition; a search without it shows all. --max "
                   "limits the total")
      ->capture_default_str();
  add_position(tail, "--from", options.from, "where to begin instead");
  auto* until = add_position(tail, "--until", options.until, "before what to end");
  tail->add_option("--max", options.max, "write at most this many records")->check(from_one().description(""));
  tail->add_flag("--follow,-f", options.follow, "wait for new records instead of ending")->excludes(until);
  add_filter_flags(tail, options.lines.filter);
  add_line_flags(tail, options.lines);
  tail->add_flag_callback("--json", [&options] { options.lines.format = LineOptions::Format::kFormerJson; })
      ->group(kHidden)
      ->excludes("--format");
}

void add_consume(CLI::App& app, CommandLine& line) {
  ReadingOptions& options = line.reading;
  auto* consume = add_reading_command(app, line, Command::kConsume, options.topic, "consume",
                                      "read records and move a group past them; tail only looks");
  consume->add_option("--max,-n", options.max, "consume at most this many records")->check(from_one().description(""));
  consume
      ->add_option("--group,-g", options.group,
                   "read as this group, and commit what was written; default: the shared cursor")
      ->check(reject_empty);
  add_position(consume, "--from", options.from, "with --group: first move it to")->needs("--group");
  consume->add_flag("--follow,-f", options.follow, "wait for new records instead of ending");
  consume->add_option("--depth", options.depth, "max records per request")
      ->check(CLI::Range(std::size_t{1}, limits::kMaxPipelinedRequests))
      ->capture_default_str()
      ->excludes("--group");
  add_line_flags(consume, options.lines);
  consume->preparse_callback([&options](std::size_t) { options.summary = Progress::Style::kPlain; });
  add_summary_flags(consume, options.summary);
}

void add_redrive(CLI::App& app, CommandLine& line) {
  RedriveOptions& options = line.redrive;
  auto* redrive = add_reading_command(app, line, Command::kRedrive, options.topic, "redrive",
                                      "send the dead letters in a topic back to where they came from");
  auto* to = redrive->add_option("--to", options.to, "send all to this topic, whatever their headers name")
                 ->check(reject_empty);
  auto* fallback =
      redrive->add_option("--fallback-to", options.fallback, "send those whose headers name no origin to this topic")
          ->check(reject_empty)
          ->excludes(to);
  redrive->add_flag("--skip-without-origin", options.skips_without_origin, "or pass over those")
      ->excludes(to)
      ->excludes(fallback);
  auto* from = add_position(redrive, "--from", options.from, "only records from here on");
  auto* until = add_position(redrive, "--until", options.until, "only records before this");
  const auto take_offsets = [&options](const std::string& text) {
    options.offsets = parse_offset_ranges(text);
    if (options.offsets.empty()) throw CLI::ValidationError("--offsets", "write them as in 0:3,0:7-9,1:4");
  };
  redrive
      ->add_option_function<std::string>("--offsets", take_offsets,
                                         "only these records, as PARTITION:OFFSET: 0:3,0:7-9,1:4")
      ->excludes(from)
      ->excludes(until);
  add_filter_flags(redrive, options.filter);
  redrive->add_flag("--dry-run", options.dry_run, "only count them");
  redrive->add_flag("--yes,-y", options.yes, "do not ask at a terminal");
  add_json_flag(redrive, options.json);
  redrive->footer(
      std::string("The group ") + kRedriveGroup +
      " remembers which records were sent, unless you choose some with an \"only\" option other than --partition.");
}

}  // namespace

void add_record_commands(CLI::App& app, CommandLine& line) {
  add_produce(app, line);
  add_tail(app, line);
  add_consume(app, line);
  add_redrive(app, line);
}

}  // namespace walrus::cli
