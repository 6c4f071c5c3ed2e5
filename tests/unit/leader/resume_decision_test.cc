// Whether a node can go on with the open segment that it leads.
#include "leader/resume_decision.h"

#include <gtest/gtest.h>

namespace walrus::leader {
namespace {

struct ResumeCase {
  const char* name;
  ResumeFacts facts;
  Resume expected;
};

TEST(ResumeDecisionTest, DependsOnTheReplicaOfThisNode) {
  const ResumeCase cases[] = {
      {"replicated, new", {.replicated = true}, Resume::kLead},
      {"replicated, led before", {.replicated = true, .promised = true}, Resume::kSealHere},
      {"replicated, from before", {.replicated = true, .from_before = true}, Resume::kSealHere},
      {"alone, from before", {.from_before = true}, Resume::kLead},
      {"replicated, failed", {.replicated = true, .failed = true}, Resume::kSealElsewhere},
      {"replicated, failed, led before",
       {.replicated = true, .failed = true, .promised = true},
       Resume::kSealElsewhere},
      {"replicated, damaged when opened",
       {.replicated = true, .opened = false, .failed = true},
       Resume::kSealElsewhere},
      {"replicated, no memory to open it", {.replicated = true, .opened = false}, Resume::kFail},
      {"replicated, read past its end",
       {.replicated = true, .read_past_end = true, .always_synced = true},
       Resume::kLead},
      {"alone, new", {}, Resume::kLead},
      {"alone, resumed", {.always_synced = true}, Resume::kLead},
      {"alone, cannot be opened", {.opened = false, .failed = true}, Resume::kFail},
      {"alone, its disk failed", {.failed = true}, Resume::kLead},
      {"alone, about to be sealed", {.promised = true}, Resume::kSealHere},
      {"alone, damaged", {.failed = true, .damaged = true}, Resume::kReadOnly},
      {"alone, damaged, about to be sealed", {.failed = true, .damaged = true, .promised = true}, Resume::kReadOnly},
      {"alone, synced records missing", {.read_past_end = true, .always_synced = true}, Resume::kReadOnly},
      {"alone, unsynced records missing", {.read_past_end = true}, Resume::kSealHere},
      {"alone, unsynced records may be missing", {.may_have_lost = true, .from_before = true}, Resume::kSealHere},
      {"alone, new on a node that may have lost records", {.may_have_lost = true}, Resume::kLead},
  };
  for (const ResumeCase& test : cases) EXPECT_EQ(decide_resume(test.facts), test.expected) << test.name;
}

}  // namespace
}  // namespace walrus::leader
