// @ts-check
// The difference between two revisions of a value, line by line.
import { counted, grouped, h } from "./dom.js";
import { formsOf, inForm } from "./values.js";

/** @typedef {{ sign: " " | "-" | "+", text: string }} Line */
/** @typedef {{ modified: number, value?: string, value_base64?: string }} Version */

const changes_max = 2000; // the search takes memory by the square of this
const context = 3; // equal lines around a change
const lines_max = 2000;

/**
 * Finds the fewest deleted and inserted lines, by Myers' method. Null: there are more than changes_max.
 * @param {string[]} a
 * @param {string[]} b
 * @returns {Line[] | null}
 */
export function compare(a, b) {
  /** For each number of changes d, and each k = i - j: the highest i that they reach. @type {Int32Array[]} */
  const rounds = [];
  const reach = (/** @type {number} */ d, /** @type {number} */ k) => rounds[d]?.[(k + d) / 2] ?? -1;
  const inserts = (/** @type {number} */ d, /** @type {number} */ k) => reach(d - 1, k - 1) < reach(d - 1, k + 1);
  const begin = (/** @type {number} */ d, /** @type {number} */ k) => (inserts(d, k) ? reach(d - 1, k + 1) : reach(d - 1, k - 1) + 1);
  let k = a.length - b.length;
  while (reach(rounds.length - 1, k) < a.length) {
    const d = rounds.length;
    if (d > changes_max) return null;
    const round = new Int32Array(d + 1).map((_, n) => {
      let i = begin(d, 2 * n - d);
      while (i < a.length && a[i] === b[i - (2 * n - d)]) ++i;
      return i;
    });
    rounds.push(round);
  }
  /** @type {Line[]} */
  const lines = [];
  for (let d = rounds.length - 1; d >= 0; --d) {
    const from = begin(d, k);
    for (let i = reach(d, k); i > from; --i) lines.push({ sign: " ", text: a[i - 1] });
    if (d > 0) lines.push(inserts(d, k) ? { sign: "+", text: b[from - k - 1] } : { sign: "-", text: a[from - 1] });
    k += inserts(d, k) ? 1 : -1;
  }
  return lines.reverse();
}

/** @param {Line[]} lines */
function elementsOf(lines) {
  const elements = [];
  let hidden = 0;
  for (const [i, { sign, text }] of lines.entries()) {
    const near = lines.slice(Math.max(0, i - context), i + context + 1).some((line) => line.sign !== " ");
    if (!near) ++hidden;
    if (hidden > 0 && (near || i + 1 === lines.length))
      elements.push(h("span", { class: "quiet" }, `⋯ ${counted(hidden, "equal line")}\n`));
    if (!near) continue;
    hidden = 0;
    elements.push(h({ "-": "del", "+": "ins", " ": "span" }[sign], {}, `${sign} ${text}\n`));
  }
  return elements;
}

/**
 * @param {Version} one
 * @param {Version} other
 */
export function differenceOf(one, other) {
  const [older, newer] = one.modified < other.modified ? [one, other] : [other, one];
  const form = ["json", "text", "hex"].find((f) => formsOf(one).includes(f) && formsOf(other).includes(f));
  const [a, b] = [inForm(older, form), inForm(newer, form)];
  const lines = compare(a.text.split("\n"), b.text.split("\n"));
  const title = h("h4", {}, `From revision ${grouped(older.modified)} to ${grouped(newer.modified)}`);
  if (!lines) return [title, h("p", { class: "quiet" }, `More than ${grouped(changes_max)} lines differ.`)];
  // Long values are cut at different lines, which is no change.
  if (a.cut || b.cut) while (lines.length > 0 && lines.at(-1)?.sign !== " ") lines.pop();
  const elements = elementsOf(lines);
  const cut = a.cut || b.cut || elements.length > lines_max;
  const equal = one.value === other.value && one.value_base64 === other.value_base64;
  const shows = lines.some((line) => line.sign !== " ");
  return [
    title,
    shows
      ? h("pre", { tabindex: 0, "aria-label": "Difference" }, elements.slice(0, lines_max))
      : h("p", { class: "quiet" }, equal ? "The values are equal." : cut ? "They are too long to be compared here." : "Only their spaces differ."),
    shows && cut ? h("p", { class: "quiet" }, "This is the beginning of a longer difference.") : "",
  ];
}
