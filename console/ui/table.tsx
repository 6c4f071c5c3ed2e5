// A table whose rows open by pointer or keyboard, and keep their order while the pointer is over them.
import { KeyboardEvent, MouseEvent, ReactNode, useState } from "react";
import { whole } from "./format";
import { setQuery, useRoute } from "./route";

export interface Column<Row> {
  title: string;
  cell: (row: Row) => ReactNode;
  /** In pixels. The columns without one share the rest. */
  width?: number;
  number?: boolean;
  /** Left out on screens that are not so wide. */
  only?: "wide" | "widest";
  /** The API's name of the order by this column. */
  sort?: string;
}

interface Props<Row> {
  label: string;
  columns: (Column<Row> | false)[];
  rows: Row[] | undefined;
  id: (row: Row) => string;
  open?: (row: Row) => void;
  chosen?: string;
  sort?: string;
  /** The order of the rows means something, so the pointer does not hold them. */
  isOrdered?: boolean;
  empty?: ReactNode;
}

/** Arrows move between the rows. */
function moveFocus(event: KeyboardEvent<HTMLElement>): void {
  const row = event.currentTarget;
  const next = event.key === "ArrowDown" ? row.nextElementSibling : event.key === "ArrowUp" ? row.previousElementSibling : null;
  if (!(next instanceof HTMLElement)) return;
  event.preventDefault();
  next.focus();
}

function titleIfCut({ currentTarget: cell }: MouseEvent<HTMLElement>): void {
  cell.title = cell.scrollWidth > cell.clientWidth ? cell.textContent ?? "" : "";
}

export function Table<Row>({ label, columns: all, rows, id, open, chosen, sort, isOrdered, empty }: Props<Row>) {
  const [held, setHeld] = useState<Map<string, number>>();
  if (!rows) return null;
  if (rows.length === 0) return <div className="empty">{empty}</div>;
  const columns = all.filter((column): column is Column<Row> => column !== false);
  const isHeld = held && !isOrdered && rows.every((row) => held.has(id(row)));
  const shown = isHeld ? rows.toSorted((a, b) => (held.get(id(a)) ?? 0) - (held.get(id(b)) ?? 0)) : rows;
  const classOf = (column: Column<Row>) => [column.number && "number", column.only].filter(Boolean).join(" ") || undefined;
  const click = (event: MouseEvent, row: Row) => {
    if (!(event.target as Element).closest("a, button, input") && getSelection()?.isCollapsed !== false) open?.(row);
  };
  const press = (event: KeyboardEvent<HTMLElement>, row: Row) => {
    if (event.key === "Enter" && event.target === event.currentTarget) open?.(row);
    moveFocus(event);
  };
  return (
    <table aria-label={label}>
      <thead>
        <tr>
          {columns.map((column) => (
            <th key={column.title} className={classOf(column)} style={{ width: column.width }}
              aria-sort={sort && column.sort === sort ? "other" : undefined}>
              {sort && column.sort ? (
                <button className="plain" onClick={() => setQuery({ sort: column.sort, skip: null })}>
                  {column.title}{column.sort === sort && " ↓"}
                </button>
              ) : column.title}
            </th>
          ))}
        </tr>
      </thead>
      <tbody onMouseEnter={() => setHeld(new Map(rows.map((row, index) => [id(row), index])))} onMouseLeave={() => setHeld(undefined)}>
        {shown.map((row, index) => (
          <tr key={id(row)} className={open && (id(row) === chosen ? "opens chosen" : "opens")} tabIndex={open && (index === 0 ? 0 : -1)}
            onClick={(event) => click(event, row)} onKeyDown={(event) => press(event, row)}>
            {columns.map((column) => <td key={column.title} className={classOf(column)} onMouseEnter={titleIfCut}>{column.cell(row)}</td>)}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

export const PAGE_ROWS = 100;

export function Pager({ total }: { total: number | undefined }) {
  const skip = Number(useRoute().query.skip) || 0;
  if (total === undefined || (total <= PAGE_ROWS && skip === 0)) return null;
  return (
    <div className="bar below">
      <button disabled={skip === 0} onClick={() => setQuery({ skip: Math.max(0, skip - PAGE_ROWS) || null })}>Previous</button>
      <button disabled={skip + PAGE_ROWS >= total} onClick={() => setQuery({ skip: skip + PAGE_ROWS })}>Next</button>
      <span className="muted">{whole(Math.min(total, skip + 1))} to {whole(Math.min(total, skip + PAGE_ROWS))} of {whole(total)}</span>
    </div>
  );
}

/** The filter of a list. `/` moves the focus here. */
export function ListFilter({ label }: { label: string }) {
  const { q = "" } = useRoute().query;
  return <input type="search" name="q" className="mono" aria-label={label} placeholder={label} value={q}
    onChange={(event) => setQuery({ q: event.target.value, skip: null })} />;
}
