// @ts-check
// The view of links: a count for each mode, and a row for each prefix. The rows that need attention come first.
import { $, ask, bytesText, fillRows, grouped, h, say } from "./dom.js";

/**
 * @typedef {{ prefix?: string, prefix_base64?: string, here: string, other: string, mode: string, whole: boolean,
 *   revision: number, age_ms: number | null, by_calendar: boolean, bytes: number, note: string }} Link
 */

/** @type {Record<string, string>} */
const levels = { "cut off": "bad", strained: "warn", good: "good" };
const modes = Object.keys(levels);
const filter = /** @type {HTMLInputElement} */ ($("links-filter"));
/** @type {Link[]} */
let all = [];
let asked = 0; // an answer to an earlier question is dropped

/** Rounds up, so that an age is never understated. @type {(l: Link) => string} */
function ageText({ age_ms, by_calendar }) {
  if (age_ms === null) return "unknown";
  const [unit, name] = age_ms < 3e5 ? [1e3, "s"] : age_ms < 1.8e7 ? [6e4, "min"] : [3.6e6, "h"];
  return `${by_calendar ? "~" : ""}${grouped(Math.ceil(age_ms / unit))}\u202f${name}`;
}

/** @type {(l: Link) => Node} */
const row = (l) =>
  h(
    "tr",
    {},
    h("td", { class: "prefix" }, h("bdi", {}, l.prefix ?? `base64 ${l.prefix_base64}`), l.note ? h("p", { class: "quiet" }, l.note) : ""),
    h("td", {}, h("span", { class: "state", "data-level": levels[l.mode] }, l.mode)),
    h("td", { class: "number" }, ageText(l)),
    h("td", { class: "other wide" }, l.here === "copy" ? "copy from " : "source, copied to ", l.other || "?", l.whole ? "" : ", not whole"),
    h("td", { class: "number wide" }, grouped(l.revision)),
    h("td", { class: "number wide" }, bytesText(l.bytes)),
  );

function draw() {
  const text = filter.value.toLowerCase();
  const shown = all.filter((l) => `${l.prefix} ${l.other} ${l.mode}`.toLowerCase().includes(text));
  fillRows(/** @type {HTMLElement} */ ($("links")), shown.map(row));
  $("links-table")?.toggleAttribute("hidden", shown.length === 0);
  filter.hidden = all.length === 0;
}

export async function showLinks() {
  const mine = ++asked;
  /** @type {{ links: Link[], more: boolean } | Error} */
  const answer = await ask("links").catch((/** @type {Error} */ why) => why);
  if (mine !== asked) return;
  const failed = answer instanceof Error;
  all = failed ? [] : answer.links.sort((a, b) => modes.indexOf(a.mode) - modes.indexOf(b.mode));
  const counts = modes.map((mode) => [all.filter((l) => l.mode === mode).length, mode]).filter(([n]) => n);
  const summary = counts.map((count) => count.join(" ")).join(", ") || "This cluster has no link and no copy.";
  say($("links-summary"), failed ? answer.message : summary + (answer.more ? ". Further copies are left out." : ""));
  $("links-summary")?.classList.toggle("failure", failed);
  draw();
}

filter.addEventListener("input", draw);
