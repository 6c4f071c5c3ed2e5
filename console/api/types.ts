// The API's types. generate_types.py makes schema.d.ts from docs/reference/openapi.json; the bundle does not need it.
export type {
  Acl, AclList, Cluster, Connection, ConnectionList, Coverage, Defaults, DeletionPreview, Diagnostics, Group, GroupList, GroupRow, History, Login,
  LogLevel, Mirror, MirrorList, Node, NodeList, PartitionList, Quota, QuotaList, Record as LogRecord, RecordPage, Restored,
  Schema as RegistrySchema, Seek, Segment, SegmentList, SelfTest, Timeline, Token, Topic, TopicList, TopicRow, Transaction, TransactionList, User,
  UserList, Written,
} from "./schema";
