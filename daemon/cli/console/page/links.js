// @ts-check
// The view of links: a count for each mode, and a row for each site and prefix. The rows that need attention come first.
import { $, ask, bytesText, fillRows, grouped, h, say } from "./dom.js";

/**
 * @typedef {{ prefix?: string, prefix_base64?: string, here: string, other: string, mode: string, whole: boolean,
 *   revision: number, age_ms: number | null, by_calendar: boolean, bytes: number, note: string, size_bytes: number,
 *   limit_bytes: number | null }} Link
 * @typedef {{ name: string, version: string, mode: string, reads: boolean, report_age_ms: number | null,
 *   read_age_ms: number | null, error: string, error_age_ms: number | null, certificate_expires: string | null }} Site
 */

/** @type {Record<string, string>} */
const levels = { "cut off": "bad", strained: "warn", unknown: "warn", good: "good" };
const modes = Object.keys(levels);
const filter = /** @type {HTMLInputElement} */ ($("links-filter"));
/** @type {Link[]} */
let all = [];
/** @type {Site[]} */
let sites = [];
let asked = 0; // an answer to an earlier question is dropped

/** Rounds up, so that an age is never understated. @type {(age_ms: number | null, by_calendar?: boolean) => string} */
function ageText(age_ms, by_calendar) {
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
    h("td", { class: "number" }, ageText(l.age_ms, l.by_calendar)),
    h("td", { class: "other wide" }, l.here === "copy" ? "copy from " : "source, copied to ", l.other || "?", l.whole ? "" : ", not whole"),
    h("td", { class: "number wide" }, grouped(l.revision)),
    h("td", { class: "number wide" }, bytesText(l.bytes)),
    h("td", { class: "number wide" }, l.here === "copy" ? bytesText(l.size_bytes) : "", l.limit_bytes === null ? "" : ` of ${bytesText(l.limit_bytes)}`),
  );

/** @type {(s: Site) => Node} */
const siteRow = (s) =>
  h(
    "tr",
    {},
    h("td", { class: "prefix" }, s.name, s.error ? h("p", { class: "quiet" }, `${ageText(s.error_age_ms)} ago, ${s.error}`) : ""),
    h("td", {}, h("span", { class: "state", "data-level": levels[s.mode] }, s.mode)),
    h("td", { class: "number" }, s.reads ? ageText(s.read_age_ms) : ""),
    h("td", { class: "number wide" }, s.version ? ageText(s.report_age_ms) : "never"),
    h("td", { class: "other wide" }, s.version),
    h("td", { class: "wide" }, s.certificate_expires?.slice(0, 10) ?? ""),
  );

/** @type {(a: { mode: string }, b: { mode: string }) => number} */
const worstFirst = (a, b) => modes.indexOf(a.mode) - modes.indexOf(b.mode);

/** @type {(title: string, rows: { mode: string }[]) => string} */
function countsText(title, rows) {
  const counts = modes.map((mode) => [rows.filter((r) => r.mode === mode).length, mode]).filter(([n]) => n);
  return rows.length === 0 ? "" : `${title}: ${counts.map((count) => count.join(" ")).join(", ")}. `;
}

function draw() {
  const text = filter.value.toLowerCase();
  const shown = all.filter((l) => `${l.prefix} ${l.other} ${l.mode}`.toLowerCase().includes(text));
  fillRows(/** @type {HTMLElement} */ ($("links")), shown.map(row));
  $("links-table")?.toggleAttribute("hidden", shown.length === 0);
  const shownSites = sites.filter((s) => `${s.name} ${s.version} ${s.mode}`.toLowerCase().includes(text));
  fillRows(/** @type {HTMLElement} */ ($("sites")), shownSites.map(siteRow));
  $("sites-table")?.toggleAttribute("hidden", shownSites.length === 0);
  filter.hidden = all.length + sites.length === 0;
}

export async function showLinks() {
  const mine = ++asked;
  /** @type {{ links: Link[], sites: Site[], more: boolean } | Error} */
  const answer = await ask("links").catch((/** @type {Error} */ why) => why);
  if (mine !== asked) return;
  const failed = answer instanceof Error;
  all = failed ? [] : answer.links.sort(worstFirst);
  sites = failed ? [] : answer.sites.sort(worstFirst);
  const summary = countsText("Sites", sites) + countsText("Prefixes", all) || "This cluster has no link and no copy.";
  say($("links-summary"), failed ? answer.message : summary + (answer.more ? "Further rows are left out." : ""));
  $("links-summary")?.classList.toggle("failure", failed);
  draw();
}

filter.addEventListener("input", draw);
