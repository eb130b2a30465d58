// The keys as a tree by "/": folders open when they are asked for, a hundred entries at a time. The cluster counts.
import { ask, counted, grouped, h, say } from "./dom.js";

/** One level of the tree. */
class Level {
  constructor(tree, prefix, list, depth) {
    Object.assign(this, { tree, prefix, list, depth, items: new Map(), next: null, pages: 0, total: 0, more: null });
  }

  async load(from) {
    const page = await ask("tree", { prefix: this.prefix, from });
    this.total = page.total;
    this.next = page.next;
    this.tree.staleSeen(page.stale);
    return page;
  }

  async open() {
    const entries = [];
    let pages = 0;
    do entries.push(...(await this.load(pages++ ? this.next : undefined)).entries);
    while (pages < this.pages && this.next !== null);
    this.pages = pages;
    this.take(entries, true);
  }

  async extend() {
    const page = await this.load(this.next);
    ++this.pages;
    this.take(page.entries, false);
  }

  /** What is open stays open, and the focus where it is. */
  take(entries, all) {
    if (all) {
      const present = new Set(entries.map((e) => e.id + e.folder));
      for (const [id, item] of this.items)
        if (!present.has(id)) {
          if (item.element.contains(document.activeElement))
            this.tree.focus(item.element.previousElementSibling ?? item.element.nextElementSibling);
          item.element.remove();
          this.items.delete(id);
        }
    }
    let before = all ? null : (this.more?.previousElementSibling ?? this.list.lastElementChild);
    for (const e of entries) {
      const id = e.id + e.folder;
      let item = this.items.get(id);
      if (!item) {
        item = this.tree.item(e, this.depth);
        this.items.set(id, item);
      }
      item.entry = e;
      if (e.folder) say(item.count, grouped(e.count));
      const place = before ? before.nextSibling : this.list.firstChild;
      if (place !== item.element) this.list.insertBefore(item.element, place);
      before = item.element;
    }
    this.showMore();
  }

  showMore() {
    this.more?.remove();
    this.more = null;
    if (this.next === null) return;
    const shown = [...this.items.values()].reduce((n, i) => n + (i.entry.folder ? i.entry.count : 1), 0);
    const left = Math.max(0, this.total - shown);
    this.more = h(
      "li",
      { role: "treeitem", class: "more", tabindex: -1, "aria-level": this.depth, "data-more": true },
      h("span", { class: "row" }, left ? `Show more (${counted(left, "key")} left)` : "Show more"),
    );
    this.more.style.setProperty("--depth", this.depth);
    this.more.activate = async () => {
      const last = this.more.previousElementSibling;
      const focused = this.more === document.activeElement;
      say(this.more.firstChild, "Loading…");
      try {
        await this.extend();
      } catch (why) {
        say(this.more.firstChild, `${why.message} Try again`);
        return;
      }
      if (focused) this.tree.focus(last?.nextElementSibling ?? this.more);
    };
    this.list.append(this.more);
  }
}

export class Tree {
  /** `onselect` is called with the entry of a key, `onstale` with whether the answers are of one member alone. */
  constructor(root, onselect, onstale) {
    this.root = root;
    this.onselect = onselect;
    this.staleSeen = onstale;
    this.selected = null;
    this.top = new Level(this, "", root, 1);
    root.addEventListener("click", (e) => {
      const item = e.target.closest("li");
      if (!item) return;
      this.focus(item);
      item.activate();
    });
    root.addEventListener("keydown", (e) => this.key(e));
  }

  item(entry, depth) {
    const count = entry.folder ? h("span", { class: "count" }) : null;
    const name = entry.name === "" ? "(the prefix itself)" : entry.name;
    const row = h(
      "span",
      { class: "row" },
      h("span", { class: "twist", "aria-hidden": "true" }),
      h("bdi", { class: entry.folder ? "folder" : "leaf" }, name),
      count,
    );
    const element = h(
      "li",
      {
        role: "treeitem",
        tabindex: -1,
        "aria-level": depth,
        "aria-expanded": entry.folder ? "false" : null,
        "aria-selected": entry.folder ? null : "false",
        "data-id": entry.id,
      },
      row,
    );
    element.style.setProperty("--depth", depth);
    const item = { element, entry, count, level: null };
    element.item = item;
    element.activate = () => (entry.folder ? this.toggle(item, depth) : this.onselect(item.entry));
    if (!this.root.querySelector('[tabindex="0"]')) element.tabIndex = 0;
    return item;
  }

  async toggle(item, depth, wanted) {
    const isOpen = item.element.getAttribute("aria-expanded") === "true";
    if (wanted === isOpen) return;
    item.element.setAttribute("aria-expanded", String(!isOpen));
    if (isOpen) {
      if (item.level.list.contains(document.activeElement)) this.focus(item.element);
      item.level.list.remove();
      item.level = null;
      return;
    }
    const list = h("ul", { role: "group" });
    item.element.append(list);
    item.level = new Level(this, item.entry.id, list, depth + 1);
    const level = item.level;
    item.element.setAttribute("aria-busy", "true");
    try {
      await level.open();
    } catch (why) {
      list.replaceChildren(h("li", { class: "failed", role: "none" }, why.message));
    } finally {
      item.element.removeAttribute("aria-busy");
    }
    this.mark();
    // A folder that holds one folder alone opens that too.
    const only = [...level.items.values()];
    if (only.length === 1 && only[0].entry.folder && level.next === null) await this.toggle(only[0], depth + 1, true);
  }

  /** Reads the first twelve open folders again, unless they show more than ten pages. */
  async refresh() {
    const open = [this.top];
    for (let i = 0; i < open.length; ++i)
      for (const item of open[i].items.values()) if (item.level) open.push(item.level);
    for (const level of open.filter((l) => l.pages <= 10).slice(0, 12)) await level.open();
    this.mark();
    return this.top.total;
  }

  /**
   * Opens the folders above a key, as far as their first pages have them.
   * @param {string} id
   */
  async reveal(id) {
    for (let level = this.top; level; ) {
      const item = [...level.items.values()].find((i) => i.entry.folder && id.startsWith(i.entry.id));
      if (item) await this.toggle(item, level.depth, true);
      level = item?.level;
    }
  }

  select(id) {
    this.selected = id;
    this.mark();
  }

  mark() {
    for (const item of this.root.querySelectorAll("[aria-selected]"))
      item.setAttribute("aria-selected", String(item.dataset.id === this.selected));
  }

  focus(element) {
    if (!element?.matches('[role="treeitem"]')) element = this.root.querySelector('[role="treeitem"]');
    if (!element) return;
    for (const other of this.root.querySelectorAll('[tabindex="0"]')) other.tabIndex = -1;
    element.tabIndex = 0;
    element.focus();
  }

  /** As every tree does: https://www.w3.org/WAI/ARIA/apg/patterns/treeview/ */
  key(e) {
    const at = e.target.closest('[role="treeitem"]');
    if (!at || e.ctrlKey || e.altKey || e.metaKey) return;
    const all = [...this.root.querySelectorAll('[role="treeitem"]')];
    const place = all.indexOf(at);
    const folder = at.item?.entry.folder;
    const isOpen = at.getAttribute("aria-expanded") === "true";
    const depth = Number(at.getAttribute("aria-level"));
    const parent = at.parentElement.closest('[role="treeitem"]');
    if (e.key === "ArrowDown") this.focus(all[place + 1] ?? at);
    else if (e.key === "ArrowUp") this.focus(all[place - 1] ?? at);
    else if (e.key === "Home") this.focus(all[0]);
    else if (e.key === "End") this.focus(all.at(-1));
    else if (e.key === "ArrowRight" && folder)
      isOpen ? this.focus(all[place + 1] ?? at) : this.toggle(at.item, depth, true);
    else if (e.key === "ArrowLeft" && folder && isOpen) this.toggle(at.item, depth, false);
    else if (e.key === "ArrowLeft" && parent) this.focus(parent);
    else if (e.key === "Enter" || e.key === " ") at.activate();
    else return;
    e.preventDefault();
    e.stopPropagation();
  }
}
