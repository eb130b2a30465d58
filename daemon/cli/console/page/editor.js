// Changes of keys. The console refuses them unless it was started with --write, and refuses one of a key that was
// changed since this page read it.
import { change, h } from "./dom.js";

function button(text, onclick, kind) {
  return h("button", { type: "button", onclick, class: kind }, text);
}

function valueBox(save, cancel, options) {
  const box = h("textarea", { spellcheck: "false", ...options });
  box.addEventListener("keydown", (e) => {
    if (e.key === "Escape") cancel.click();
    if (e.key === "Enter" && (e.ctrlKey || e.metaKey)) save.click();
  });
  return box;
}

/** Runs a change, and tells how it went. The button waits meanwhile. */
async function run(what, parameters, body, by) {
  const { trigger, tell, done } = by;
  trigger.disabled = true;
  tell("Writing…");
  try {
    await change(what, parameters, body);
  } catch (why) {
    const taken = why.status === 409 && parameters.seen === 0;
    tell(taken ? "There is a key of that name already." : why.message);
    trigger.disabled = false;
    return;
  }
  await done(parameters.key);
}

/** In place of the value. `by` has `tell(text)`, `done(id)` and `cancel()`. */
export function editKey(place, key, by) {
  // A text box turns every line end into LF.
  const lineEnd = key.value.includes("\r") ? "\r\n" : "\n";
  if (key.value.split(lineEnd).some((line) => /[\r\n]/.test(line))) {
    const why = h("p", { class: "failure" }, "This value has mixed line ends, which an edit here would change. Use ‘quorumd put’.");
    place.replaceChildren(why, button("Back", by.cancel));
    return;
  }
  const save = button(
    "Save",
    () => run("put", { key: key.id, seen: key.modified }, box.value.replaceAll("\n", lineEnd), { trigger: save, ...by }),
    "main",
  );
  const cancel = button("Cancel", by.cancel);
  const rows = Math.min(24, key.value.split("\n", 24).length + 2);
  const box = valueBox(save, cancel, { "aria-label": "New value", rows });
  box.value = key.value;
  const hint = h("span", { class: "quiet" }, "Ctrl+Enter saves. The key keeps its lease.");
  place.replaceChildren(box, h("div", { class: "tools" }, save, cancel, hint));
  box.focus();
}

export function createKey(place, by) {
  const name = h("input", { id: "new-name", autocomplete: "off", spellcheck: "false", required: true });
  const save = h("button", { class: "main" }, "Create");
  const cancel = button("Cancel", by.cancel);
  const box = valueBox(save, cancel, { id: "new-value", rows: 6 });
  const form = h(
    "form",
    { class: "create" },
    h("label", { for: "new-name" }, "Key"),
    name,
    h("label", { for: "new-value" }, "Value"),
    box,
    h("div", { class: "tools" }, save, cancel),
  );
  form.addEventListener("submit", (e) => {
    e.preventDefault();
    run("put", { key: encodeURIComponent(name.value), seen: 0 }, box.value, { trigger: save, ...by });
  });
  place.append(form);
  name.focus();
}

/** In place of the buttons that change the key. */
export function askDelete(place, key, by) {
  const yes = button(
    "Delete it",
    () => run("delete", { key: key.id, seen: key.modified }, "", { trigger: yes, ...by }),
    "danger",
  );
  place.replaceChildren(h("span", {}, "Delete this key?"), yes, button("Keep it", by.cancel));
  yes.focus();
}
