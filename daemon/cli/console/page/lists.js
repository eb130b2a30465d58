// @ts-check
// The views of leases and of users: a list, and the details of the entry that the address names.
import { $, ask, grouped, h, spanText } from "./dom.js";
import { addressOf } from "./route.js";

/** @typedef {import("./route.js").Route["chosen"]} Chosen */
/** @typedef {{ name: string, id: string }} Named */
/** @typedef {{ id: string, left_s?: number, granted_s?: number }} Lease */
/** @typedef {(Node | string)[]} Content */

/** @type {(text: string) => Content} */
const note = (text) => [h("p", { class: "empty" }, text)];

/** @type {(view: string, kind: string, all: Named[], chosen?: string) => Node} */
const links = (view, kind, all, chosen) =>
  h(
    "ul",
    { class: "names" },
    all.map(({ name, id }) => {
      const options = { href: addressOf(view, { [kind]: id }), "aria-current": id === chosen && "true" };
      return h("li", {}, h("a", options, h("bdi", {}, name)));
    }),
  );

/** @type {(l: Lease) => string} */
const timeLeft = (l) => (l.left_s === undefined ? "ended" : `${spanText(l.left_s)} of ${spanText(l.granted_s)} left`);

/** @type {(chosen: Chosen) => Promise<Content>} */
async function leaseList({ after, lease }) {
  /** @type {{ leases: Lease[], next: string | null }} */
  const page = await ask("leases", { after });
  if (page.leases.length === 0) return note("There are no leases. ‘quorumd lease grant 60’ makes one.");
  const rows = page.leases.map((l) => {
    const options = { href: addressOf("leases", { after, lease: l.id }), "aria-current": l.id === lease && "true" };
    return h("li", {}, h("a", options, l.id, h("span", { class: "quiet" }, timeLeft(l))));
  });
  const next = page.next ? h("a", { href: addressOf("leases", { after: page.next }) }, "Further leases") : "";
  return [h("ul", { class: "names" }, rows), next];
}

/** @type {(chosen: Chosen) => Promise<Content>} */
async function leaseDetails({ lease }) {
  if (!lease) return note("Choose a lease to see its keys.");
  /** @type {Lease & { keys: Named[], more: boolean }} */
  const l = await ask("lease", { id: lease });
  return [
    h("h3", { class: "path" }, `Lease ${l.id}`),
    h("p", {}, timeLeft(l)),
    ...(l.keys.length ? [h("h4", {}, "Its keys"), links("keys", "key", l.keys)] : note("It has no keys.")),
    ...(l.more ? note("‘quorumd lease ttl --keys’ prints the others.") : []),
  ];
}

/** @type {(chosen: Chosen) => Promise<Content>} */
async function accountList(chosen) {
  const all = await ask("accounts");
  /** @type {(kind: string, title: string) => Content} */
  const part = (kind, title) => {
    const { names, total } = all[`${kind}s`];
    const rest = total > names.length ? note(`‘quorumd ${kind} list’ prints all ${grouped(total)}.`) : [];
    return total ? [h("h4", {}, title), links("users", kind, names, chosen[kind]), ...rest] : note(`There are no ${kind}s.`);
  };
  const state = all.enabled ? "Authentication is on." : "Authentication is off: every client may do everything.";
  return [h("p", {}, state), ...part("user", "Users"), ...part("role", "Roles")];
}

/** @type {(chosen: Chosen) => Promise<Content>} */
async function accountDetails({ user, role }) {
  if (!user && !role) return note("Choose a user to see the roles, or a role to see its permissions.");
  /** @type {{ name: string, roles: Named[], permissions: string[], built_in: string }} */
  const one = await ask(user ? "user" : "role", { name: user ?? role });
  const title = h("h3", { class: "path" }, user ? "User " : "Role ", h("bdi", {}, one.name));
  if (user) return [title, ...(one.roles.length ? [h("h4", {}, "Roles"), links("users", "role", one.roles)] : note("No roles."))];
  const lines = [one.built_in, ...one.permissions].filter(Boolean).map((text) => h("li", {}, h("bdi", {}, text)));
  return [title, ...(lines.length ? [h("h4", {}, "Permissions"), h("ul", { class: "names" }, lines)] : note("No permissions."))];
}

/** @type {Record<string, ((chosen: Chosen) => Promise<Content>)[]>} */
const parts = { leases: [leaseList, leaseDetails], users: [accountList, accountDetails] };
let asked = 0; // an answer to an earlier question is dropped

/** @param {import("./route.js").Route} where */
export async function showList({ view, chosen }) {
  const mine = ++asked;
  const failure = (/** @type {Error} */ why) => [h("p", { class: "failure" }, why.message)];
  const contents = await Promise.all((parts[view] ?? []).map((part) => part(chosen).catch(failure)));
  if (mine !== asked) return;
  for (const [i, content] of contents.entries()) {
    const place = $(`${view}-${i ? "details" : "list"}`);
    const fresh = h("div", {}, content);
    if (!place || place.firstChild?.isEqualNode(fresh)) continue;
    const focused = place.contains(document.activeElement) && document.activeElement?.getAttribute("href");
    place.replaceChildren(fresh);
    [...place.querySelectorAll("a")].find((a) => a.getAttribute("href") === focused)?.focus({ preventScroll: true });
  }
}
