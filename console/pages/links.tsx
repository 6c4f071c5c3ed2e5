import type { Node } from "../api/types";
import { milliseconds } from "../ui/format";
import { Table } from "../ui/table";
import { Amount, State, UserText } from "../ui/text";

type Link = NonNullable<Node["report"]>["links"][number] & { from: number };

const STATES: Record<Link["state"], string> = {
  up: "up", unstable: "keeps failing", cannot_connect: "cannot connect", no_answer: "no answers", loses_large_packets: "large packets are lost",
};
const SIZE = 260;
const RING = 104;
const NODE_RADIUS = 16;
const LANE = 4;  // from the middle between a link and the one back

function toneOf(link: Link): "muted" | "warning" | "bad" {
  if (link.state === "up") return link.corrupt_frames > 0 ? "warning" : "muted";
  return link.state === "unstable" ? "warning" : "bad";
}

function Drawing({ nodes, links }: { nodes: Node[]; links: Link[] }) {
  const places = new Map(nodes.map((node, index) => {
    const angle = (2 * Math.PI * index) / nodes.length;
    return [node.id, { x: SIZE / 2 + RING * Math.sin(angle), y: SIZE / 2 - RING * Math.cos(angle) }];
  }));
  const arrow = (link: Link) => {
    const [from, to] = [places.get(link.from), places.get(link.node_id)];
    if (!from || !to) return null;
    const end = Math.hypot(to.x - from.x, to.y - from.y) - NODE_RADIUS - 3;
    const degrees = (180 / Math.PI) * Math.atan2(to.y - from.y, to.x - from.x);
    return (
      <g key={`${link.from} ${link.node_id}`} className={`link ${toneOf(link)}`} transform={`translate(${from.x} ${from.y}) rotate(${degrees})`}>
        <title>{`Node ${link.from} to node ${link.node_id}: ${STATES[link.state]}`}</title>
        <line x1={NODE_RADIUS + 3} x2={end - 6} y1={LANE} y2={LANE} />
        <path d={`M${end} ${LANE}l-7 -3v6z`} />
      </g>
    );
  };
  return (
    <svg className="links" viewBox={`0 0 ${SIZE} ${SIZE}`} role="img" aria-label="The links between the nodes, which the table lists">
      {links.map(arrow)}
      {nodes.map((node) => (
        <g key={node.id} className={node.state === "down" ? "bad" : "accent"} transform={`translate(${places.get(node.id)?.x} ${places.get(node.id)?.y})`}>
          <circle r={NODE_RADIUS} />
          <text dy="0.35em">{node.id}</text>
        </g>
      ))}
    </svg>
  );
}

export function Links({ nodes }: { nodes: Node[] }) {
  if (nodes.length < 2) return null;
  const links = nodes.flatMap((node) => (node.report?.links ?? []).map((link) => ({ ...link, from: node.id })));
  const badFirst = [...links.filter((link) => toneOf(link) !== "muted"), ...links.filter((link) => toneOf(link) === "muted")];
  return (
    <section>
      <h2>Links</h2>
      <div className="beside">
        <Drawing nodes={nodes} links={links} />
        <div>
          <Table label="Links between the nodes" rows={badFirst} id={(link) => `${link.from} ${link.node_id}`} columns={[
            { title: "Link", width: 72, cell: (link) => `${link.from} → ${link.node_id}` },
            { title: "State", cell: (link) => <State tone={toneOf(link)}>{STATES[link.state]}</State> },
            { title: "Cause", only: "widest", cell: (link) => link.cause && <UserText text={link.cause} /> },
            { title: "Round trip", width: 92, number: true,
              cell: (link) => <Amount value={link.round_trip_us === null ? null : link.round_trip_us / 1000} as={milliseconds} /> },
            { title: "Failures", width: 72, number: true, only: "wide", cell: (link) => link.failures },
            { title: "Corrupt frames", width: 112, number: true, only: "wide", cell: (link) => link.corrupt_frames },
          ]} />
        </div>
      </div>
    </section>
  );
}
