// Which nodes hold each sealed segment, and which replicas are to be discarded.
#pragma once

#include "metadata/state/draft.h"

namespace walrus::metadata {

Status add_holder(Draft& draft, const AddHolder& command);
Status drop_holder(Draft& draft, Version index, const DropHolder& command);
Status discard_copy(Draft& draft, Version index, const DiscardCopy& command);
Status confirm_discard(Draft& draft, const ConfirmDiscard& command);
/// The node's disk is gone permanently: it holds nothing, and has nothing to discard.
void remove_from_holders(Draft& draft, NodeId node);

}  // namespace walrus::metadata
