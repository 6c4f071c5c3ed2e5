# The verbs of operators are off the data path.
add_subdirectory(admin)
walrus_module(text PUBLIC walrus_text_admin walrus_broker walrus_net
  WITHOUT admin/mirror_requests.cc admin/node_requests.cc admin/topic_requests.cc admin/transaction_requests.cc admin/user_requests.cc)
