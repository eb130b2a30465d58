// @ts-check
// The panels of the busiest clients and prefixes. They are hidden if the caller may not see clients.
import { $, ask, bytesText, fillRows, h, rateText } from "./dom.js";

/**
 * @typedef {{ address: string, member: string, user: string | null, keyspace: string, agent: string | null,
 *   requests_per_second: number, received_bytes_per_second: number, sent_bytes_per_second: number }} Client
 */
/**
 * @typedef {{ prefix: string, keyspace: string, client: string, writes_per_second: number, reads_per_second: number,
 *   bytes_per_second: number }} Prefix
 */

/** @type {(name: string, figures: string[], texts: (string | null)[]) => Node} */
function row(name, figures, texts) {
  const numbers = figures.map((text) => h("td", { class: "number" }, text));
  return h("tr", {}, h("th", { scope: "row" }, name), ...numbers, ...texts.map((text) => h("td", {}, text ?? "–")));
}

/** @type {(c: Client) => Node} */
function clientRow(c) {
  const figures = [rateText(c.requests_per_second), bytesText(c.received_bytes_per_second + c.sent_bytes_per_second)];
  return row(c.address, figures, [c.member, c.user, c.keyspace, c.agent]);
}

/** @type {(p: Prefix) => Node} */
function prefixRow(p) {
  const figures = [rateText(p.writes_per_second), rateText(p.reads_per_second), bytesText(p.bytes_per_second)];
  return row(p.prefix || "(other keys)", figures, [p.keyspace, p.client]);
}

/** @returns {Promise<void>} */
export async function showBusiest() {
  /** @type {{ clients: Client[], prefixes: Prefix[] }} */
  const now = await ask("busiest").catch(() => ({ clients: [], prefixes: [] }));
  $("busiest")?.toggleAttribute("hidden", now.clients.length === 0);
  fillRows(/** @type {HTMLElement} */ ($("clients")), now.clients.map(clientRow));
  fillRows(/** @type {HTMLElement} */ ($("prefixes")), now.prefixes.map(prefixRow));
}
