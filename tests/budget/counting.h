// Everything inside counted() is counted, except what runs inside a nested aside(). Allocations are
// counted here: counting.cc replaces malloc and its kin (glibc only) by wrappers that count the calls. Instructions are
// counted by callgrind, which is told the names of the two functions (toggles()), and system calls by the tracer
// (syscalls.h). One thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace walrus::budget {

void counted(const std::function<void()>& body);
/// Leaves out the cost of the measuring itself, such as the memory that stands for a disk. Making a std::function of
/// `body` must not allocate: pass std::ref().
void aside(const std::function<void()>& body);

/// The allocations inside counted() so far. Always 0 under sanitizers, which have a malloc of their own.
std::uint64_t allocations();

/// Functions that switch the count on and off again, or off and on, as --toggle-collect wants them.
std::vector<std::string> toggles();

}  // namespace walrus::budget
