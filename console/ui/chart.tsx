// Lines over time, from zero. The charts of a group share one crosshair; a missing point is a gap.
import { PointerEvent, useLayoutEffect, useRef, useState } from "react";
import { clock, Measure, plain, zone } from "./format";

export interface ChartSpec {
  title: string;
  as: (value: number) => Measure;
  series: { label: string; tone: string; values: (number | null)[] }[];
}

interface Times {
  startMs: number;
  stepMs: number;
  /** Indexes of the points with an election. */
  marks: number[];
}

const [TOP, BOTTOM, LABELS, LINE] = [18, 120, 116, 13];
const TICK_MINUTES = [1, 2, 5, 30, 60, 180, 360];

function pathOf(values: (number | null)[], x: (index: number) => number, y: (value: number) => number): string {
  const step = (value: number, index: number) => {
    const point = `${x(index).toFixed(1)} ${y(value).toFixed(1)}`;
    return index === 0 || values[index - 1] === null ? `M${point}h0` : `L${point}`;
  };
  return values.map((value, index) => (value === null ? "" : step(value, index))).join("");
}

function roundedUp(value: number): number {
  if (value <= 0) return 1;
  const power = 10 ** Math.floor(Math.log10(value));
  return ([1, 1.5, 2, 3, 4, 6, 8].find((factor) => factor * power >= value) ?? 10) * power;
}

function useWidth() {
  const ref = useRef<HTMLElement>(null);
  const [width, setWidth] = useState(400);
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) => setWidth(entry.contentRect.width));
    if (ref.current) observer.observe(ref.current);
    return () => observer.disconnect();
  }, []);
  return [ref, width] as const;
}

function Chart({ spec, times, at, point }: { spec: ChartSpec; times: Times; at?: number; point: (index?: number) => void }) {
  const [ref, width] = useWidth();
  const last = Math.max(1, spec.series[0].values.length - 1);
  const right = Math.max(1, width - LABELS);
  const max = roundedUp(Math.max(...spec.series.flatMap(({ values }) => values.map((value) => value ?? 0))));
  const x = (index: number) => (index / last) * right;
  const y = (value: number) => BOTTOM - (value / max) * (BOTTOM - TOP);
  // The newest point may not be complete yet.
  const read = (values: (number | null)[]) => (at === undefined ? values[last] ?? values[last - 1] : values[at]) ?? null;
  const labelled = spec.series.map((series) => ({ ...series, value: read(series.values), top: y(read(series.values) ?? 0) }));
  labelled.toSorted((a, b) => b.top - a.top).reduce((below, label) => (label.top = Math.min(label.top, below - LINE)), Infinity);
  const tickMs = TICK_MINUTES.map((minutes) => minutes * 60_000).find((ms) => 4 * ms >= times.stepMs * last) ?? times.stepMs * last;
  const ticks = [0, 1, 2, 3].map((n) => (Math.ceil(times.startMs / tickMs) + n) * tickMs)
    .map((ms) => ({ ms, left: x((ms - times.startMs) / times.stepMs) })).filter(({ left }) => left > 16 && left < right);
  const move = (event: PointerEvent) =>
    point(Math.max(0, Math.min(last, Math.round(((event.clientX - event.currentTarget.getBoundingClientRect().left) / right) * last))));
  return (
    <figure className="chart" ref={ref}>
      <figcaption>
        <b>{spec.title}</b>
        <span className="muted">{at !== undefined && clock(times.startMs + at * times.stepMs)} UTC{zone(times.startMs).replace("Z", "")}</span>
      </figcaption>
      <svg role="img" aria-label={spec.title} onPointerMove={move} onPointerLeave={() => point(undefined)}>
        <path className="grid" d={`M0 ${TOP + 0.5}H${right}M0 ${y(max / 2) + 0.5}H${right}`} />
        <path className="axis" d={`M0 ${BOTTOM + 0.5}H${right}` + ticks.map(({ left }) => `M${left} ${BOTTOM}v4`).join("")} />
        <text y={TOP - 4}>{plain(spec.as(max))}</text>
        {ticks.map(({ ms, left }) => <text key={ms} x={left} y={BOTTOM + 16} textAnchor="middle">{clock(ms).slice(0, 5)}</text>)}
        {times.marks.map((index) => (
          <path key={index} className="mark warning" d={`M${x(index)} ${BOTTOM}l4 6h-8z`}><title>Raft election</title></path>
        ))}
        {at !== undefined && <path className="crosshair" d={`M${x(at)} ${TOP}V${BOTTOM}`} />}
        {labelled.map(({ label, tone, values, value, top }) => (
          <g key={label} className={`series ${tone}`}>
            <path className="line" d={pathOf(values, x, y)} />
            <text x={right + 8} y={top + 3}>{label} {value === null ? "–" : plain(spec.as(value))}</text>
          </g>
        ))}
      </svg>
    </figure>
  );
}

export function Charts({ charts, times }: { charts: ChartSpec[]; times: Times }) {
  const [at, setAt] = useState<number>();
  return <div className="charts">{charts.map((spec) => <Chart key={spec.title} spec={spec} times={times} at={at} point={setAt} />)}</div>;
}

export function Sparkline({ values }: { values: (number | null)[] }) {
  const max = Math.max(0, ...values.map((value) => value ?? 0));
  if (max === 0) return null;
  const path = pathOf(values, (index) => (index / Math.max(1, values.length - 1)) * 72, (value) => 15 - (value / max) * 14);
  return <svg className="spark" aria-hidden="true"><path className="zero" d="M0 15.5H72" /><path d={path} /></svg>;
}
