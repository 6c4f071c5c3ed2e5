// Who is looking, and what the port lets them do.
import { createContext, useContext } from "react";

export interface Session {
  clusterName: string;
  /** Null without a login. */
  user: string | null;
  byOauth: boolean;
  /** False on a port that serves only the status: no records, no changes. */
  mayChange: boolean;
  lacksAlterCluster: string | false;
}

export const SessionContext = createContext<Session>({ clusterName: "", user: null, byOauth: false, mayChange: false, lacksAlterCluster: false });
export const useSession = (): Session => useContext(SessionContext);
