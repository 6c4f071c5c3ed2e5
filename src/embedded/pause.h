// For spin loops: yields the core to its other hardware thread for a moment.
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
