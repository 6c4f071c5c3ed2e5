// What clients without a login may do, and what the removal of an ACL takes from them.
import type { Acl, UserList } from "../api/types";
import { State } from "../ui/text";

const RESOURCES: Record<string, string> = { topic: "topics", group: "groups", cluster: "the cluster", "transactional-id": "transactional ids" };
/** Whoever may do everything with these may use every transactional id, too. */
const OF_EVERYTHING = ["topic", "group", "cluster"];

const isForAnybody = ({ user }: Acl) => user === "ANONYMOUS" || user === "*";
const admits = (acl: Acl, resource: string) => isForAnybody(acl) && !acl.deny && acl.resource === resource;
const isUnlimited = ({ resource, name, prefixed, operation, host }: Acl) =>
  operation === "all" && host === "*" && (resource === "cluster" || name === (prefixed ? "" : "*"));

export function OpenAccessNote({ users, acls }: { users: UserList; acls: Acl[] }) {
  const open = Object.keys(RESOURCES).filter((resource) => acls.some((acl) => admits(acl, resource)));
  if (users.users.length === 0 && !open.includes("topic")) {
    return <State tone="bad">The cluster has no users, and no client may use a topic without a login</State>;
  }
  if (!users.open_to_all) return null;
  const isWhole = OF_EVERYTHING.every((resource) => acls.some((acl) => admits(acl, resource) && isUnlimited(acl)));
  if (isWhole && !acls.some((acl) => acl.deny && isForAnybody(acl))) return <State tone="warning">Everybody may do everything without a login</State>;
  return <State tone="warning">ACLs allow clients without a login some use of {open.map((resource) => RESOURCES[resource]).join(", ")}</State>;
}

/** Whether the ACL is the last that lets clients without a login use its kind of resource. */
export const shutsOut = (acl: Acl, users: UserList, acls: Acl[]): boolean =>
  users.open_to_all && admits(acl, acl.resource) && acls.filter((other) => admits(other, acl.resource)).length === 1;

export function ShutOutWarning({ acl, users, isLoggedIn }: { acl: Acl; users: UserList; isLoggedIn: boolean }) {
  return (
    <p className="warning">
      Clients without a login can then no longer use {RESOURCES[acl.resource]}, also on open connections.
      {users.users.length === 0 ? " The cluster has no users, so this shuts out all clients but those with a certificate." :
        !isLoggedIn && " You are one of them."}
    </p>
  );
}
