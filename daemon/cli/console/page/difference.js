// @ts-check
// The difference between two revisions of a value, line by line.
import { counted, grouped, h } from "./dom.js";
import { formsOf, inForm } from "./values.js";

/** @typedef {{ sign: " " | "-" | "+", text: string }} Line */
/** @typedef {{ modified: number, value?: string, value_base64?: string }} Version */

const cells_max = 4e6; // beyond it, the changed part is shown as replaced
const context = 3; // equal lines around a change
const lines_max = 2000;

/**
 * Finds the longest common subsequence of the part between the equal first and last lines.
 * @param {string[]} a
 * @param {string[]} b
 * @returns {Line[]}
 */
export function compare(a, b) {
  let front = 0;
  while (front < a.length && a[front] === b[front]) ++front;
  let [n, m] = [a.length - front, b.length - front];
  while (n > 0 && m > 0 && a[front + n - 1] === b[front + m - 1]) [n, m] = [n - 1, m - 1];
  const exact = n * m <= cells_max;
  const common = new Uint16Array(exact ? (n + 1) * (m + 1) : 0);
  const at = (/** @type {number} */ i, /** @type {number} */ j) => common[i * (m + 1) + j] ?? 0;
  const same = (/** @type {number} */ i, /** @type {number} */ j) => i < n && j < m && a[front + i] === b[front + j];
  for (let i = exact ? n - 1 : -1; i >= 0; --i)
    for (let j = m - 1; j >= 0; --j)
      common[i * (m + 1) + j] = same(i, j) ? at(i + 1, j + 1) + 1 : Math.max(at(i + 1, j), at(i, j + 1));
  /** @type {Line[]} */
  const lines = a.slice(0, front).map((text) => ({ sign: " ", text }));
  for (let i = 0, j = 0; i < n || j < m; ) {
    if (same(i, j)) lines.push({ sign: " ", text: (++j, a[front + i++]) });
    else if (j === m || (i < n && at(i + 1, j) >= at(i, j + 1))) lines.push({ sign: "-", text: a[front + i++] });
    else lines.push({ sign: "+", text: b[front + j++] });
  }
  for (const text of a.slice(front + n)) lines.push({ sign: " ", text });
  return lines;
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
  const elements = elementsOf(lines);
  const cut = a.cut || b.cut || elements.length > lines_max;
  const equal = one.value === other.value && one.value_base64 === other.value_base64;
  const shows = lines.some((line) => line.sign !== " ");
  return [
    h("h4", {}, `From revision ${grouped(older.modified)} to ${grouped(newer.modified)}`),
    shows
      ? h("pre", { tabindex: 0, "aria-label": "Difference" }, elements.slice(0, lines_max))
      : h("p", { class: "quiet" }, equal ? "The values are equal." : cut ? "Their beginnings are equal." : "Only their spaces differ."),
    shows && cut ? h("p", { class: "quiet" }, "This is the beginning of a longer difference.") : "",
  ];
}
