// Logs the stack of a thread that crashes or aborts, as it does after a failed assertion. The process then ends by the
// same signal as without the report, with its core dump. For programs: a library leaves signals to its host.
#pragma once

namespace walrus {

/// Call once, at start. A signal that has a handler already, such as a sanitizer's, is left alone.
void report_crashes();

/// Gives this thread a second stack for the report, so that an overflow of its own stack is reported, too.
void report_stack_overflows();

}  // namespace walrus
