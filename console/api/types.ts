// The API's types. generate_types.py makes schema.d.ts from docs/reference/openapi.json; the bundle does not need it.
export type {
  Acl, AclList, Cluster, Connection, ConnectionList, Coverage, DeletionPreview, Group, GroupList, GroupRow, History, Login, Mirror,
  MirrorList, Node, NodeList, PartitionList, Record as LogRecord, RecordPage, Seek, Segment, SegmentList, Timeline, Token,
  Topic, TopicList, TopicRow, Transaction, TransactionList, User, UserList, Written,
} from "./schema";
