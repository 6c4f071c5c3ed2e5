// Handles DescribeAcls, CreateAcls and DeleteAcls. The ACLs are stored in the metadata
// (metadata/state/access/access.h).
#pragma once

#include "kafka/api.h"
#include "kafka_protocol/security.h"

namespace walrus::kafka {

void handle_describe_acls(const Context& context, const Caller& caller, const DescribeAclsRequest& request,
                          Responder responder);
io::Flow<> handle_create_acls(const Context& context, const Caller& caller, const CreateAclsRequest& request,
                              Responder responder);
io::Flow<> handle_delete_acls(const Context& context, const Caller& caller, const DeleteAclsRequest& request,
                              Responder responder);

}  // namespace walrus::kafka
