// A key or a value: in one line of a table, and in full as a tree, text or hex.
import { useMemo, useState } from "react";
import { hexDump, hexOf, integerOf, textOf } from "../decode/bytes";
import { withoutEscapes } from "../decode/json";
import { lineOf } from "../decode/tree";
import { decode, schemaIdOf, Schemas } from "../decode/value";
import { bytes as asBytes, plain } from "./format";
import { Absent, Choice, UserText } from "./text";
import { TreeView } from "./tree_view";

const LINE_CHARACTERS = 240;
const LONGEST_ESCAPE = 6;
const MAX_TEXT_CHARACTERS = 64 * 1024;
const MAX_HEX_BYTES = 16 * 1024;

export function BytesLine({ bytes, schemas }: { bytes: Uint8Array | null; schemas: Schemas }) {
  if (bytes === null || bytes.length === 0) return <Absent>{bytes ? "empty" : "null"}</Absent>;
  const id = schemaIdOf(bytes);
  const tree = id === undefined ? undefined : decode(bytes, schemas).tree;
  const text = tree ? lineOf(tree, LINE_CHARACTERS) : bytes.includes(0) ? undefined : textOf(bytes);
  if (text !== undefined) {
    const beginning = text.slice(0, LONGEST_ESCAPE * LINE_CHARACTERS);
    const readable = /^\s*[[{"]/.test(beginning) ? withoutEscapes(beginning) : beginning;
    return <UserText text={Array.from(readable).slice(0, LINE_CHARACTERS).join("")} />;
  }
  const integer = integerOf(bytes);
  if (integer !== undefined) return <span title={hexOf(bytes)}><code>{String(integer)}</code> <Absent>int{8 * bytes.length}</Absent></span>;
  return <><Absent>{id !== undefined && typeof schemas.get(id) === "object" ? `schema ${id}` : "binary"}</Absent> <code>{hexOf(bytes.subarray(0, 64))}</code></>;
}

/** `size`: of the whole value, of which `bytes` may be the beginning. */
export function BytesView({ bytes, size, schemas }: { bytes: Uint8Array | null; size: number; schemas: Schemas }) {
  const [wanted, setWanted] = useState<"tree" | "text" | "hex">("tree");
  const { tree, note, text } = useMemo(() => ({ ...(bytes && decode(bytes, schemas)), text: bytes ? textOf(bytes) : undefined }), [bytes, schemas]);
  if (bytes === null || size === 0) return <><h3>Value</h3><Absent>{bytes ? "empty" : "null"}</Absent></>;
  const options: Record<string, string> = { ...(tree && { tree: "JSON" }), ...(text !== undefined && { text: "Text" }), hex: "Hex" };
  const form = wanted in options ? wanted : (Object.keys(options)[0] as typeof wanted);
  const isCut = bytes.length < size || (form === "hex" ? size > MAX_HEX_BYTES : form === "text" && (text?.length ?? 0) > MAX_TEXT_CHARACTERS);
  return (
    <>
      <div className="bar below">
        <h3 className="grow">Value{note && <> · <bdi>{note}</bdi></>}</h3>
        <Choice label="Form" options={options} value={form} choose={(chosen) => setWanted(chosen as typeof wanted)} />
      </div>
      {isCut && <p className="muted">This is the beginning of {plain(asBytes(size))}. Download gives all of it.</p>}
      {form === "tree" && tree && <TreeView tree={tree} />}
      {form === "text" && <pre><UserText text={text?.slice(0, MAX_TEXT_CHARACTERS) ?? ""} lines /></pre>}
      {form === "hex" && <pre className="hex">{hexDump(bytes.subarray(0, MAX_HEX_BYTES))}</pre>}
    </>
  );
}
