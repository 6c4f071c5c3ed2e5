// kafka-python, with the latest versions of the requests and with old ones.
#include "tests/kafka/kafka_node.h"

namespace walrus::test {
namespace {

using KafkaPython = KafkaNode;

TEST_F(KafkaPython, ProducesAndConsumes) {
  const Finished finished =
      run({"/usr/bin/env", "python3", WALRUS_KAFKA_TESTS "/produce_and_consume.py", std::to_string(kafka_port_)});
  EXPECT_EQ(finished.ended.code, 0) << finished.output << finished.errors;
}

}  // namespace
}  // namespace walrus::test
