// Cells and notes that several pages have.
import type { Coverage } from "../api/types";
import { count, seconds } from "../ui/format";
import { topicHref } from "../ui/route";
import { Amount, State, UserText } from "../ui/text";

/** As the alert rule: a lag counts from this age on. */
const LAG_WARNING_SECONDS = 300;

/** As walrus-cli names a partition. */
export const partitionName = (topic: string, partition: number) => (partition === 0 ? topic : `${topic}#${partition}`);

export const TopicLink = ({ name }: { name: string }) => <a href={topicHref(name)}><UserText text={name} /></a>;

export function LagTime({ value, inactive = false }: { value: number | null; inactive?: boolean }) {
  if (inactive) return <State tone="muted"><span title="Unused for a week. It keeps its offsets">inactive</span></State>;
  const amount = <Amount value={value} as={seconds} />;
  return (value ?? 0) >= LAG_WARNING_SECONDS ? <State tone="warning">{amount}</State> : amount;
}

export const LagRecords = ({ value }: { value: number }) => <Amount value={value} as={count} />;

/** Says so when sums lack the share of a node. */
export function CoverageNote({ coverage }: { coverage: Coverage | undefined }) {
  if (!coverage || coverage.reporting >= coverage.nodes) return null;
  return <State tone="warning">Figures of {coverage.reporting} of {coverage.nodes} nodes</State>;
}
