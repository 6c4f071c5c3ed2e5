// For a thread that checks something in a loop instead of sleeping: gives way to the other thread of the same core.
#pragma once

namespace walrus::embedded {

inline void pause_briefly() {
#if defined(__x86_64__)
  __builtin_ia32_pause();
#elif defined(__aarch64__)
  asm volatile("yield");
#endif
}

}  // namespace walrus::embedded
