// Sizes the kernel's receive buffer of a TCP socket. Linux sizes it by itself until a size is set, and silently lowers
// a size that is set to twice net.core.rmem_max, which on most machines is far less than it would choose.
//
// A call that the kernel refuses leaves the buffer as it is. Any thread.
#pragma once

#include <cstddef>

namespace walrus::net {

std::size_t receive_buffer_size(int descriptor);

/// From now on the buffer has about this size. Before Linux 5.14, net.core.rmem_max limits that.
void lock_receive_buffer(int descriptor, std::size_t bytes);

/// The kernel sizes the buffer again. False before Linux 5.14, where it stays locked.
bool unlock_receive_buffer(int descriptor);

}  // namespace walrus::net
