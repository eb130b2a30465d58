// The part of the page about keys: the tree, the search, and what follows the cluster's changes.
import { $, ask, counted, grouped, h, say } from "./dom.js";
import { Details } from "./details.js";
import { remember } from "./route.js";
import { Tree } from "./tree.js";

const found_max = 200;

export class Keys {
  constructor() {
    this.seen = null; // of the cluster, when the keys were read last
    this.busy = false;
    this.searching = 0; // counts searches: an answer to an earlier one is dropped
    this.details = new Details(
      $("details"),
      () => this.refresh(),
      (key, revision, from) => {
        if (!this.tree) return; // the page is being built
        this.tree.select(key);
        remember("keys", { key, revision, from });
      },
    );
    this.tree = new Tree(
      $("tree"),
      (entry) => this.details.open(entry.id),
      (stale) => this.showStale(stale),
    );
    let typing = 0;
    $("search").addEventListener("input", () => {
      clearTimeout(typing);
      typing = setTimeout(() => this.search($("search").value), 250);
    });
    $("search-form").addEventListener("submit", (e) => {
      e.preventDefault();
      clearTimeout(typing);
      this.search($("search").value);
    });
    $("search").addEventListener("keydown", (e) => {
      if (e.key !== "ArrowDown") return;
      e.preventDefault();
      ($("found").querySelector("button") ?? $("tree").querySelector('[tabindex="0"]'))?.focus();
    });
    $("found").addEventListener("keydown", (e) => {
      const step = { ArrowDown: 1, ArrowUp: -1 }[e.key];
      if (!step) return;
      e.preventDefault();
      const all = [...$("found").querySelectorAll("button")];
      (all[all.indexOf(document.activeElement) + step] ?? $("search")).focus();
    });
    $("new-key").addEventListener("click", () => this.details.create());
  }

  /**
   * Shows what the address names.
   * @param {import("./route.js").Route["chosen"]} chosen
   */
  async choose({ key, revision, from }) {
    const number = (text) => (/^[1-9]\d*$/.test(text) ? Number(text) : null);
    if (key) this.details.open(key, number(revision), number(from));
    else this.details.close();
    await this.refresh();
    if (key) await this.tree.reveal(key);
  }

  clusterSeen(c) {
    $("new-key").hidden = !c.write;
    this.details.allowChanges(c.write);
    this.details.tick();
    if (c.error && !this.loaded) this.note("The keys appear when a member answers.");
    const seen = `${c.revision} ${c.leader}`; // without a leader, other answers come
    if (c.error || this.busy || (seen === this.seen && this.loaded)) return;
    this.seen = seen;
    this.refresh();
  }

  /** At most one at a time: a busy cluster changes all the time. */
  async refresh() {
    if (this.busy || document.hidden || $("view-keys").hidden) return;
    this.busy = true;
    try {
      const total = await this.tree.refresh();
      this.loaded = true;
      say($("keys-count"), total ? grouped(total) : "");
      this.note(total ? "" : "There are no keys yet. ‘quorumd put greeting hello’ writes the first.");
      await this.details.refresh();
    } catch (why) {
      this.note(why.message);
      this.seen = ""; // try again
    } finally {
      this.busy = false;
    }
  }

  note(text) {
    if (text === "" && this.stale)
      text = "There is no leader. These are the keys of one member, which may lack the latest changes.";
    $("tree-note").hidden = text === "";
    say($("tree-note"), text);
  }

  showStale(stale) {
    if (this.stale === stale) return;
    this.stale = stale;
    this.note("");
  }

  /** Keys that begin with the text come first, then those that contain it, as the console finds them. */
  async search(text) {
    const mine = ++this.searching;
    $("found").hidden = text === "";
    $("tree").hidden = text !== "";
    if (text === "") return;
    const list = h("ul");
    const progress = h("p", { class: "note", role: "status" }, "Searching…");
    $("found").replaceChildren(progress, list);
    const seen = new Set();
    let searched = 0;
    let from;
    do {
      let page;
      try {
        page = await ask("search", { text: encodeURIComponent(text), from });
      } catch (why) {
        if (mine === this.searching) say(progress, why.message);
        return;
      }
      if (mine !== this.searching) return;
      for (const key of page.keys) {
        if (seen.has(key.id) || seen.size >= found_max) continue;
        seen.add(key.id);
        list.append(
          h(
            "li",
            {},
            h("button", { type: "button", onclick: () => this.details.open(key.id) }, h("bdi", {}, key.name)),
          ),
        );
      }
      searched += page.searched;
      from = page.next;
      say(
        progress,
        from && seen.size < found_max ? `${counted(seen.size, "key")} found, ${grouped(searched)} searched…` : "",
      );
    } while (from && seen.size < found_max);
    say(
      progress,
      seen.size === 0
        ? `No key contains ‘${text}’.`
        : from
          ? `The first ${found_max} keys. A longer text finds fewer.`
          : `${counted(seen.size, "key")} found`,
    );
  }
}
