// The symbol by which a program's linker checks that these libraries were built with a standard library that fits its
// own. The result.h of the client and of the embedded store refer to it, and say why.
#include <version>

#if defined(_GLIBCXX_RELEASE) && _GLIBCXX_RELEASE >= 16
extern "C" const char walrus_must_be_built_by_gcc_16_or_later_like_the_program = 0;
#else
extern "C" const char walrus_must_be_built_by_gcc_15_or_earlier_like_the_program = 0;
#endif
