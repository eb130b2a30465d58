// Building elements, asking the console, and writing numbers. Text only ever becomes text: nothing here, or anywhere on
// this page, parses markup.

/** An element with properties, listeners (`onclick`), attributes and children. */
export function h(tag, options = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(options)) {
    if (value === undefined || value === null || value === false) continue;
    if (name.startsWith("on")) element.addEventListener(name.slice(2), value);
    else if (name === "class") element.className = value;
    else element.setAttribute(name, value === true ? "" : value);
  }
  element.append(...children.flat().filter((c) => c !== null && c !== undefined && c !== false));
  return element;
}

export const $ = (id) => document.getElementById(id);

/** Sets text only if it is another one, so that screen readers do not repeat it. */
export function say(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/**
 * Replaces the rows of a table. Unchanged cells stay, and so does a selection in them.
 * @type {(body: HTMLElement, fresh: Node[]) => void}
 */
export function fillRows(body, fresh) {
  while (body.childElementCount > fresh.length) body.lastChild?.remove();
  for (const [i, tr] of fresh.entries()) {
    const old = body.children[i];
    if (!old) body.append(tr);
    else [...tr.childNodes].forEach((td, j) => old.children[j].isEqualNode(td) || old.children[j].replaceWith(td));
  }
}

/** Why a request has no answer. `gone`: the console itself does not answer. */
export class Failure extends Error {
  constructor(message, status = 0) {
    super(message);
    this.status = status;
    this.gone = status === 0;
  }
}

const patience = 20000; // the cluster has its own deadline, which is shorter

async function fetched(path, options) {
  let answer;
  try {
    answer = await fetch(path, { ...options, cache: "no-store", signal: AbortSignal.timeout(patience) });
  } catch {
    throw new Failure("The console does not answer.");
  }
  const said = await answer.json().catch(() => ({}));
  if (!answer.ok) throw new Failure(said.error || `The console answered ${answer.status}.`, answer.status);
  return said;
}

/** `parameters` are encoded already where they are ids of keys: see `raw`. */
const query = (parameters) =>
  Object.entries(parameters)
    .filter(([, value]) => value !== undefined && value !== null)
    .map(([name, value]) => `${name}=${value}`)
    .join("&");

export const ask = (what, parameters = {}) => fetched(`api/${what}?${query(parameters)}`, {});
export const change = (what, parameters, body) => fetched(`api/${what}?${query(parameters)}`, { method: "POST", body });

// --- numbers, as the command line writes them ---

function scaled(value, step, units) {
  let unit = 0;
  while (value >= step * 0.9995 && unit + 1 < units.length) {
    value /= step;
    ++unit;
  }
  const decimals = unit === 0 || value >= 99.95 ? 0 : value >= 9.995 ? 1 : 2;
  return [value.toFixed(decimals), units[unit]];
}
const joined = ([number, unit]) => (unit ? `${number}\u202f${unit}` : number);

export const timeText = (ns) =>
  ns === null || ns === undefined ? "–" : joined(scaled(ns, 1000, ["ns", "µs", "ms", "s"]));
export const bytesText = (bytes) => joined(scaled(bytes, 1024, ["B", "KiB", "MiB", "GiB", "TiB"]));
export const rateText = (n) =>
  n === null ? "–" : n > 0 && n < 9.95 ? n.toFixed(1) : scaled(n, 1000, ["", "k", "M", "G"]).join("");
/** `50.0k` as `50k` */
export const shortest = (text) => text.replace(/^[\d.]+/, (number) => String(Number(number)));
export const grouped = (n) => n.toLocaleString("en-US");
export const counted = (n, noun) => `${grouped(n)} ${noun}${n === 1 ? "" : "s"}`;

export function spanText(seconds) {
  if (seconds < 60) return `${Math.round(seconds)}\u202fs`;
  if (seconds < 3600) return `${Math.round(seconds / 60)}\u202fmin`;
  if (seconds < 86400 * 2) return `${Math.round(seconds / 3600)}\u202fh`;
  return `${Math.round(seconds / 86400)} days`;
}
