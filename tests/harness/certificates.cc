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

/// The flags of `openssl x509` for a certificate that has expired. Since 3.4 it takes dates, and no negative -days.
std::vector<std::string> expired_flags() {
  const Finished help = run({"/usr/bin/openssl", "x509", "-help"});
  if ((help.output + help.errors).find("-not_after") == std::string::npos) return {"-days", "-1"};
  return {"-not_before", "20200101000000Z", "-not_after", "20200102000000Z"};
}

}  // namespace

void Certificates::make_ca(const std::string& name) const {
  openssl({"req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-keyout", key(name),
           "-out", certificate(name), "-days", "30", "-subj", "/CN=" + name, "-addext",
           "keyUsage=critical,keyCertSign"});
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
  std::vector<std::string> sign = wanted.expired ? expired_flags() : std::vector<std::string>{"-days", "30"};
  sign.insert(sign.begin(), {"x509", "-req", "-in", request, "-CA", certificate(wanted.ca), "-CAkey", key(wanted.ca),
                             "-CAcreateserial", "-copy_extensions", "copy", "-out", certificate(wanted.name)});
  openssl(sign);
}

}  // namespace walrus::test
