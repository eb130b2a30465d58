// @ts-check
// The page's address: #/keys?key=greeting. Values stay percent-encoded, because keys are bytes.

/** @typedef {Record<string, string | number | null | undefined>} Choice */
/** @typedef {{ view: string, chosen: Record<string, string | undefined> }} Route */

export const views = ["cluster", "keys", "leases", "users", "links"];

/** @returns {Route} */
export function route() {
  const [, view = "", query = ""] = /^#\/(\w+)\??(.*)$/.exec(location.hash) ?? [];
  const pairs = query.split("&").map((pair) => /^(\w+)=([^=#]+)$/.exec(pair)?.slice(1));
  return { view: views.includes(view) ? view : views[0], chosen: Object.fromEntries(pairs.filter((p) => p !== undefined)) };
}

/**
 * @param {string} view
 * @param {Choice} chosen
 */
export function addressOf(view, chosen) {
  const pairs = Object.entries(chosen).filter(([, value]) => value !== null && value !== undefined);
  return `#/${view}${pairs.length ? "?" : ""}${pairs.map((pair) => pair.join("=")).join("&")}`;
}

/**
 * Puts a choice that the view has shown already into the address.
 * @param {string} view
 * @param {Choice} chosen
 */
export function remember(view, chosen) {
  const now = route();
  if (now.view === view && addressOf(view, now.chosen) !== addressOf(view, chosen))
    history.pushState(null, "", addressOf(view, chosen));
}
