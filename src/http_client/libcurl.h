// The system's libcurl. It is loaded at its first use: with the thirty libraries that it needs, it would add megabytes
// to every node and milliseconds to every call of walrus-cli, also without an S3 bucket. Any thread.
#pragma once

#include <curl/curl.h>

#include "base/result.h"

namespace walrus::http_client {

struct Libcurl {
  decltype(&curl_easy_init) easy_init;
  decltype(&curl_easy_cleanup) easy_cleanup;
  decltype(&curl_easy_reset) easy_reset;
  decltype(&curl_easy_setopt) easy_setopt;
  decltype(&curl_easy_perform) easy_perform;
  decltype(&curl_easy_getinfo) easy_getinfo;
  decltype(&curl_easy_strerror) easy_strerror;
  decltype(&curl_slist_append) slist_append;
  decltype(&curl_slist_free_all) slist_free_all;
};

/// kUnsupported names the package that is missing.
const Result<Libcurl>& libcurl();

}  // namespace walrus::http_client
