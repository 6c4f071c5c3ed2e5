#include "tests/harness/certificates.h"

#include <stdexcept>
#include <vector>

#include "tests/harness/process.h"

namespace walrus::test {
namespace {

void openssl(std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), "/usr/bin/openssl");
  const Finished finished = run(arguments);
  if (finished.ended.code != 0) throw std::runtime_error("openssl " + arguments[1] + ": " + finished.errors);
}

}  // namespace

void Certificates::make_ca(const std::string& name) const {
  openssl({"req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-keyout", key(name),
           "-out", certificate(name), "-days", "30", "-subj", "/CN=" + name});
}

void Certificates::make(const Wanted& wanted) const {
  const std::string request = folder_ / (wanted.name + ".csr");
  std::vector<std::string> ask = {"req",
                                  "-new",
                                  "-newkey",
                                  "ec",
                                  "-pkeyopt",
                                  "ec_paramgen_curve:prime256v1",
                                  "-nodes",
                                  "-keyout",
                                  key(wanted.name),
                                  "-out",
                                  request,
                                  "-subj",
                                  "/CN=" + wanted.name};
  if (!wanted.hosts.empty()) ask.insert(ask.end(), {"-addext", "subjectAltName=" + wanted.hosts});
  openssl(ask);
  openssl({"x509", "-req", "-in", request, "-CA", certificate(wanted.ca), "-CAkey", key(wanted.ca), "-CAcreateserial",
           "-copy_extensions", "copy", "-days", std::to_string(wanted.days), "-out", certificate(wanted.name)});
}

}  // namespace walrus::test
