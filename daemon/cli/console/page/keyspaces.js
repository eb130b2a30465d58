// @ts-check
// The panel of the busiest and the largest keyspaces. It is hidden if the caller sees none.
import { $, ask, bytesText, counted, fillRows, grouped, h, rateText, say } from "./dom.js";

/**
 * @typedef {{ name: string, id: string, writes: number, requests: number, keys: number, stored_bytes: number,
 *   quota_bytes: number, watches: number }} Keyspace
 */
/** @typedef {{ total: number, member: string, boot: string, at_ms: number, rows: Keyspace[] }} Sight */

/** @type {Sight | null} */
let earlier = null;

/**
 * Events a second; null without an earlier counter of the same process.
 * @type {(now: Sight, k: Keyspace, counter: "writes" | "requests") => number | null}
 */
function rate(now, k, counter) {
  if (earlier?.boot !== now.boot || earlier.at_ms >= now.at_ms) return null;
  const old = earlier.rows.find((each) => each.id === k.id);
  return old && old[counter] <= k[counter] ? ((k[counter] - old[counter]) * 1000) / (now.at_ms - earlier.at_ms) : null;
}

/** @type {(now: Sight, k: Keyspace) => Node} */
function row(now, k) {
  const figures = [
    rateText(rate(now, k, "writes")),
    rateText(rate(now, k, "requests")),
    grouped(k.keys),
    bytesText(k.stored_bytes),
    bytesText(k.quota_bytes),
    grouped(k.watches),
  ];
  return h("tr", {}, h("th", { scope: "row" }, k.name), ...figures.map((text) => h("td", { class: "number" }, text)));
}

/** @returns {Promise<void>} */
export async function showKeyspaces() {
  /** @type {Sight | null} */
  const now = await ask("keyspaces").catch(() => null);
  $("keyspaces-panel")?.toggleAttribute("hidden", !now?.rows.length);
  if (now) {
    const summary = `The busiest and largest of ${counted(now.total, "keyspace")}; requests and watches at ${now.member}`;
    say($("keyspaces-summary"), summary);
    fillRows(/** @type {HTMLElement} */ ($("keyspaces")), now.rows.map((k) => row(now, k)));
  }
  earlier = now;
}
