import { meaningOf, parseSetting } from "./units";

/** What the text that is typed for a setting means, or why it is refused. */
export function Meaning({ name, text }: { name: string; text: string }) {
  const { value, error } = parseSetting(name, text);
  return error ? <span className="problem" role="alert">{error}</span> : <span>{meaningOf(name, value)}</span>;
}
