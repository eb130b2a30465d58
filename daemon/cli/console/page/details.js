// One key: its value, lease, history and watchers.
import { ask, bytesText, counted, grouped, h, say, spanText } from "./dom.js";
import { differenceOf } from "./difference.js";
import { askDelete, createKey, editKey } from "./editor.js";
import { addressOf } from "./route.js";
import { formsOf, hex_max, inForm, text_max } from "./values.js";

/** @param {string} span one time in UTC, or two with `..` between them */
function localTime(span) {
  const [from, until] = span.split("..");
  return (until ? "about " : "") + new Date(from).toLocaleString();
}

const formNames = { text: "Text", json: "JSON", hex: "Hex" };
const lease_asked_every = 10000; // ms: renewals change no key
const watchers_asked_every = 3500; // ms

export class Details {
  /** `onchange` is called after a change of a key, `onopen` with the arguments of open(). */
  constructor(root, onchange, onopen) {
    this.root = root;
    this.onchange = onchange;
    this.onopen = onopen;
    this.form = "text";
    this.write = false;
    this.close();
  }

  close() {
    this.forget(null, null);
    this.onopen(null);
    this.root.replaceChildren(h("p", { class: "empty" }, "Choose a key to see its value, history and watchers."));
  }

  forget(id, at) {
    this.id = id;
    this.at = at; // a revision, or null: as it is now
    this.key = null;
    this.other = null; // the version that it is compared with
    this.history = null;
    this.watchers = null;
    this.editing = false;
  }

  allowChanges(write) {
    if (this.write === write) return;
    this.write = write;
    if (this.key && !this.editing) this.show();
  }

  /** With the revision `from`, it also shows the difference from that version. */
  async open(id, at = null, from = null) {
    this.forget(id, at);
    this.onopen(id, at, from);
    this.root.setAttribute("aria-busy", "true");
    try {
      const key = await ask("key", { key: id, revision: at });
      const other = from && (await ask("key", { key: id, revision: from }).catch((why) => ({ error: why.message })));
      if (this.id !== id || this.at !== at) return;
      this.other = other;
      this.take(key);
      this.show();
      if (other?.error) this.tell(`Revision ${grouped(from)} cannot be compared: ${other.error}`);
      this.readMore();
    } catch (why) {
      if (this.id !== id) return;
      const again = this.button("Try again", () => this.open(id, at, from));
      this.root.replaceChildren(h("p", { class: "failure", role: "alert" }, why.message), again);
    } finally {
      this.root.removeAttribute("aria-busy");
    }
    const below = matchMedia("(max-width: 60rem)").matches; // the keys fill the screen
    if (below) this.root.scrollIntoView({ block: "start" });
  }

  take(key) {
    this.key = key;
    this.read = Date.now();
  }

  async readMore() {
    const { id } = this;
    this.readWatchers();
    const history = await ask("history", { key: id }).catch((why) => ({ error: why.message }));
    if (this.id !== id || this.editing) return;
    this.history = history;
    this.showHistory();
  }

  /** Watches begin and end without a new revision. */
  async readWatchers() {
    const { id } = this;
    this.watchersRead = Infinity;
    const watchers = await ask("watchers", { key: id }).catch((why) => ({ error: why.message }));
    this.watchersRead = Date.now();
    if (this.id !== id || JSON.stringify(watchers) === JSON.stringify(this.watchers)) return;
    this.watchers = watchers;
    this.showWatchers();
  }

  /** The key may have changed. What somebody edits stays as it is. */
  async refresh() {
    if (!this.key || this.at !== null) return;
    const { id } = this;
    const key = await ask("key", { key: id });
    if (this.id !== id || this.at !== null || !this.key) return;
    const same = key.found === this.key.found && key.modified === this.key.modified;
    if (this.editing) {
      if (!same) this.tell("The key was changed meanwhile, so this cannot be saved. Cancel to see its value.");
      return;
    }
    this.take(key);
    if (same) return;
    this.show();
    this.readMore();
  }

  tell(text) {
    const message = this.root.querySelector(".message");
    if (message) say(message, text);
  }

  button(text, onclick, options = {}) {
    return h("button", { type: "button", onclick, ...options }, text);
  }

  // --- what there is ---

  show() {
    const k = this.key;
    const focused = document.activeElement?.dataset?.role;
    const now = this.at === null ? null : this.button("Show it now", () => this.open(this.id), { class: "small" });
    const past = now && h("p", { class: "past" }, `As of revision ${grouped(this.at)} `, now);
    const head = [h("h3", { class: "path" }, h("bdi", {}, k.name)), past, this.facts()];
    const message = h("p", { class: "message", role: "status" });
    this.historyPart = h("section", { class: "history" });
    this.watchersPart = h("section", { class: "watchers" });
    const value = k.found
      ? this.value()
      : h("p", { class: "empty" }, "The key does not exist.");
    const compared = k.found && this.other?.found && h("section", { class: "difference" }, differenceOf(this.other, k));
    const parts = [...head, message, compared, value, this.historyPart, this.watchersPart];
    this.root.replaceChildren(...parts.filter(Boolean));
    this.tick();
    this.showHistory();
    this.showWatchers();
    if (focused) this.root.querySelector(`[data-role="${focused}"]`)?.focus();
  }

  facts() {
    const k = this.key;
    this.lease = null;
    if (!k.found) return null;
    const all = [
      ["Revision", grouped(k.modified)],
      ["Created at", grouped(k.created)],
      ["Version", grouped(k.version)],
      ["Size", bytesText(k.bytes)],
    ];
    const list = all.map(([name, text]) => h("div", {}, h("dt", {}, name), h("dd", {}, text)));
    if (k.lease) {
      const href = addressOf("leases", { lease: k.lease.id });
      this.lease = h("a", { href, title: `Lease ${k.lease.id}: the key is deleted when it ends` });
      list.push(h("div", {}, h("dt", {}, "Lease"), h("dd", {}, this.lease)));
    }
    return h("dl", { class: "facts" }, list);
  }

  /** A lease's time runs here between two questions. */
  tick() {
    const isSeen = this.key && !document.hidden && this.root.offsetParent;
    if (isSeen && Date.now() - this.watchersRead > watchers_asked_every) this.readWatchers();
    if (!this.lease || !this.key) return;
    const { id, left_s: left, granted_s: granted } = this.key.lease;
    const passed = Date.now() - this.read;
    const now = Math.max(0, left - passed / 1000);
    say(this.lease, left === undefined ? id : `${spanText(now)} of ${spanText(granted)} left`);
    if (passed > lease_asked_every || now === 0) this.refresh().catch(() => {}); // the next tick asks again
  }

  value() {
    const k = this.key;
    const forms = formsOf(k);
    const form = forms.includes(this.form) ? this.form : forms[0];
    const { text, cut } = inForm(k, form);
    const most = form === "hex" ? bytesText(hex_max) : `${grouped(text_max)} characters`;
    return h(
      "section",
      { class: "value" },
      h("div", { class: "tools" }, this.formSwitch(forms, form), this.changes(text)),
      h("pre", { tabindex: 0, "aria-label": "Value", class: form }, text || h("span", { class: "quiet" }, "(empty)")),
      cut && h("p", { class: "quiet" }, `The first ${most} of ${bytesText(k.bytes)}. ‘quorumd get’ prints all.`),
    );
  }

  formSwitch(forms, chosen) {
    const choose = (form) => {
      this.form = form;
      this.show();
    };
    const choices = Object.entries(formNames).map(([form, name]) => {
      const state = { checked: form === chosen, disabled: !forms.includes(form), "data-role": `form-${form}` };
      const input = h("input", { type: "radio", name: "form", value: form, onchange: () => choose(form), ...state });
      return h("label", {}, input, h("span", {}, name));
    });
    return h("fieldset", { class: "forms" }, h("legend", { class: "unseen" }, "Show the value as"), choices);
  }

  /** Buttons: to copy the value, and to change the key. */
  changes(text) {
    const k = this.key;
    const place = h("div", { class: "tools" });
    const by = {
      tell: (message) => this.tell(message),
      cancel: () => this.open(this.id),
      done: async (id) => {
        await this.open(id);
        this.onchange();
      },
    };
    const begin = (act, where) => () => {
      this.editing = true;
      act(where ?? this.root.querySelector(".value"), k, by);
    };
    const copy = async () => {
      await navigator.clipboard.writeText(k.value ?? text);
      this.tell("The value is in the clipboard.");
    };
    place.append(this.button("Copy", copy, { "data-role": "copy" }));
    if (!this.write || this.at !== null) return place;
    if (k.value !== undefined) place.append(this.button("Edit", begin(editKey), { "data-role": "edit" }));
    place.append(this.button("Delete", begin(askDelete, place), { "data-role": "delete" }));
    return place;
  }

  showHistory() {
    if (!this.historyPart || !this.history) return;
    const { versions = [], error, end, next } = this.history;
    const ends = { created: "Here the key was created.", compacted: "Earlier versions are compacted." };
    const rows = versions.map((v, i) => {
      const current = v.modified === this.key.modified;
      const choose = () => this.open(this.id, i === 0 && this.at === null ? null : v.modified);
      const names = { class: "link", "aria-label": `Show revision ${v.modified}`, "aria-current": current && "true" };
      const compare = () => this.open(this.id, this.key.modified, v.modified);
      const comparing = { class: "link", "aria-label": `Compare with revision ${v.modified}` };
      return h(
        "tr",
        { class: current && "current" },
        h("td", { class: "number" }, this.button(grouped(v.modified), choose, names)),
        h("td", { class: "quiet", title: v.time }, v.time && localTime(v.time)),
        h("td", { class: "preview" }, v.version === 0 ? h("em", {}, "deleted") : h("bdi", {}, v.preview + (v.cut ? "…" : ""))),
        h("td", { class: "number" }, v.version > 0 && bytesText(v.bytes)),
        h("td", {}, !current && v.version > 0 && this.key.found && this.button("Compare", compare, comparing)),
      );
    });
    const headings = ["Revision", "Time", "Value", "Size", "Difference"].map((name) => h("th", { scope: "col" }, name));
    const parts = [
      h("h4", {}, "History"),
      error && h("p", { class: "quiet" }, error),
      rows.length > 0 && h("table", {}, h("thead", { class: "unseen" }, h("tr", {}, headings)), h("tbody", {}, rows)),
      next && this.button("Earlier versions", () => this.readEarlier(), { class: "small" }),
      rows.length > 0 && end && h("p", { class: "quiet" }, ends[end]),
    ];
    this.historyPart.replaceChildren(...parts.filter(Boolean));
  }

  async readEarlier() {
    const { id, history } = this;
    const more = await ask("history", { key: id, revision: history.next }).catch((why) => ({ error: why.message }));
    if (this.history !== history) return;
    this.history = { ...more, versions: [...history.versions, ...(more.versions ?? [])] };
    this.showHistory();
  }

  showWatchers() {
    if (!this.watchersPart || !this.watchers) return;
    const { members = [], error } = this.watchers;
    const what = {
      key: () => ["this key"],
      all: () => ["every key"],
      prefix: (w) => ["keys that begin with ", h("bdi", {}, w.name)],
      range: (w) => ["keys from ", h("bdi", {}, w.name), " up to ", h("bdi", {}, w.end)],
    };
    const rows = members.flatMap((m) =>
      (m.watches ?? []).map((w) => {
        const who = w.clients.length > 0 ? w.clients.join(", ") : "Unnamed clients";
        const times = w.count > w.clients.length ? ` (${counted(w.count, "watch").replace(/hs$/, "hes")})` : "";
        return h("li", {}, who, h("span", { class: "quiet" }, times, ": ", what[w.kind](w), `, on ${m.member}`));
      }),
    );
    const silent = members.filter((m) => m.error).map((m) => m.member);
    const parts = [
      h("h4", {}, "Watchers"),
      error && h("p", { class: "quiet" }, error),
      rows.length > 0 && h("ul", {}, rows),
      rows.length === 0 && !error && silent.length === 0 && h("p", { class: "quiet" }, "Nobody watches this key."),
      silent.length > 0 && h("p", { class: "quiet" }, `Not known of ${silent.join(", ")}.`),
    ];
    this.watchersPart.replaceChildren(...parts.filter(Boolean));
  }

  /** A form for a key that does not exist yet. */
  create() {
    this.forget(null, null);
    this.onopen(null);
    this.editing = true;
    this.root.replaceChildren(h("h3", {}, "New key"), h("p", { class: "message", role: "status" }));
    createKey(this.root, {
      tell: (message) => this.tell(message),
      cancel: () => this.close(),
      done: async (id) => {
        await this.open(id);
        this.onchange();
      },
    });
  }
}
