// Adds live updates to pages that also work without JavaScript. When something changes, it fetches the
// current page again and patches the differences into the DOM.

const body = document.body;
const state = document.getElementById("state");
/** When the displayed page was requested, in performance.now() time. */
let requestedAt = performance.now();

// Refreshing

/** The polling interval in milliseconds. Polling is needed because heartbeats and metrics emit no events. */
const pollInterval = body.dataset.events ? 2000 : 1000;
let timer = 0;
/** When the next refresh is due, in performance.now() time. */
let due = Infinity;
let isFetching = false;
let needsRefresh = false;
/** The duration of the last request. A slow server is polled less often. */
let lastDuration = 0;

/** Schedules a refresh unless an earlier one is due, so that a stream of changes cannot postpone it. */
function scheduleRefresh(delay) {
  const time = performance.now() + delay;
  if (document.hidden || time >= due) return;
  clearTimeout(timer);
  timer = setTimeout(refresh, delay);
  due = time;
}

/** Handles a change event. A burst of changes causes one refresh. */
function onChange() {
  if (isFetching) needsRefresh = true;
  else scheduleRefresh(Math.max(20, 2 * lastDuration - (performance.now() - requestedAt)));
}

async function refresh() {
  due = Infinity;
  if (isFetching) return;
  isFetching = true;
  needsRefresh = false;
  const start = performance.now();
  const url = location.href;
  try {
    const response = await fetch(url, { headers: { Accept: "text/html" }, signal: AbortSignal.timeout(20000) });
    if (response.status === 401) {
      location.reload();
      return;
    }
    if (!response.ok) throw new Error(response.statusText);
    const fresh = new DOMParser().parseFromString(await response.text(), "text/html");
    if (url === location.href) {
      requestedAt = start;
      document.title = fresh.title;
      localizeTimes(fresh);
      patchChildren(body, fresh.body);
      updateLeaseCountdowns();
    }
    showConnectionState("live", "Live");
  } catch {
    const time = new Date(Date.now() - (performance.now() - requestedAt)).toLocaleTimeString();
    showConnectionState("lost", `Disconnected · last updated ${time}`);
  }
  lastDuration = Math.min(performance.now() - start, 2000);
  isFetching = false;
  scheduleRefresh(needsRefresh ? Math.max(20, lastDuration) : pollInterval + 2 * lastDuration);
}

function showConnectionState(kind, text) {
  if (!state || state.textContent === text) return;
  state.className = kind;
  state.textContent = text;
}

// DOM updates

/** Updates a node to match its fresh copy, changing only what differs. */
function patch(node, fresh) {
  if (node.isEqualNode(fresh) || node.dataset?.own !== undefined) return;
  if (node.nodeType === Node.TEXT_NODE) {
    node.data = fresh.data;
    return;
  }
  for (const { name } of [...node.attributes]) {
    // Keep expanded <details> elements open.
    if (!fresh.hasAttribute(name) && name !== "open") node.removeAttribute(name);
  }
  for (const { name, value } of fresh.attributes) {
    if (node.getAttribute(name) !== value) node.setAttribute(name, value);
  }
  // Do not overwrite the field that the user is editing.
  if (node !== document.activeElement) patchChildren(node, fresh);
}

function patchChildren(node, fresh) {
  const known = new Map();
  for (const child of node.children) if (child.dataset.key !== undefined) known.set(child.dataset.key, child);
  let cursor = node.firstChild;
  for (const next of [...fresh.childNodes]) {
    const key = next.dataset?.key;
    let old = key === undefined ? cursor : known.get(key);
    while (key === undefined && old && (old.dataset?.key !== undefined || old.nodeName !== next.nodeName)) {
      old = old.nextSibling;
    }
    if (old) {
      if (old === cursor) cursor = cursor.nextSibling;
      else node.insertBefore(old, cursor);
      if (key !== undefined) known.delete(key);
      patch(old, next);
    } else {
      if (key !== undefined) next.classList.add("new");
      node.insertBefore(next, cursor);
    }
  }
  while (cursor) {
    const next = cursor.nextSibling;
    cursor.remove();
    cursor = next;
  }
}

/** Converts times to the browser's time zone. */
function localizeTimes(page) {
  for (const time of page.querySelectorAll("time")) {
    const date = new Date(time.dateTime);
    const isToday = date.toDateString() === new Date().toDateString();
    time.textContent = (isToday ? "" : `${date.toLocaleDateString("en-CA")} `) + date.toLocaleTimeString("en-GB");
    time.title = date.toLocaleString();
  }
}

function updateLeaseCountdowns() {
  const elapsed = performance.now() - requestedAt;
  for (const bar of document.querySelectorAll("progress[data-left]")) {
    const left = Math.max(0, bar.dataset.left - elapsed);
    bar.value = Math.min(left, bar.max);
    bar.classList.toggle("short", left < bar.max / 4);
    const text = formatDuration(left);
    if (bar.nextSibling.textContent !== text) bar.nextSibling.textContent = text;
  }
}

function formatDuration(milliseconds) {
  const seconds = Math.ceil(milliseconds / 1000);
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86400)} d`;
}

// Events

let feed = null;

/** Browsers limit connections per server, so the event stream is open only while the page is visible. */
function updateEventStream() {
  if (document.hidden || !body.dataset.events) {
    feed?.close();
    feed = null;
  } else if (!feed || feed.readyState === EventSource.CLOSED) {
    feed = new EventSource(body.dataset.events);
    for (const kind of ["ready", "registered", "updated", "deregistered", "expired", "compacted"]) {
      feed.addEventListener(kind, onChange);
    }
  }
}

// User input

function setUpFilterForms() {
  let debounceTimer = 0;
  for (const button of document.querySelectorAll("form[data-filter] button")) button.hidden = true;
  const send = (form) => {
    const query = new URLSearchParams([...new FormData(form)].filter(([, value]) => value !== ""));
    history.replaceState(null, "", query.size ? `${form.action}?${query}` : form.action);
    if (isFetching) needsRefresh = true;
    else scheduleRefresh(0);
  };
  document.addEventListener("input", (event) => {
    const form = event.target.form;
    if (form?.dataset.filter === undefined) return;
    clearTimeout(debounceTimer);
    debounceTimer = setTimeout(send, 150, form);
  });
  document.addEventListener("submit", (event) => {
    if (event.target.dataset.filter === undefined) return;
    event.preventDefault();
    clearTimeout(debounceTimer);
    send(event.target);
  });
}

function setUpShortcuts() {
  document.addEventListener("keydown", (event) => {
    const isTyping = event.target.closest("input, textarea, select");
    if (event.key !== "/" || isTyping || event.ctrlKey || event.metaKey || event.altKey) return;
    const search = document.querySelector("input[type=search]");
    if (!search) return;
    event.preventDefault();
    search.focus();
    search.select();
  });
}

function setUpThemeButton() {
  const button = document.getElementById("theme");
  if (!button) return;
  const names = { "": "◐ Auto", light: "◐ Light", dark: "◐ Dark" };
  const root = document.documentElement;
  const show = () => {
    button.textContent = names[root.dataset.theme ?? ""];
    button.title = "Switch the colour theme";
  };
  button.hidden = false;
  show();
  button.addEventListener("click", () => {
    const order = Object.keys(names);
    const next = order[(order.indexOf(root.dataset.theme ?? "") + 1) % order.length];
    if (next) root.dataset.theme = next;
    else delete root.dataset.theme;
    document.cookie = `regdns_theme=${next}; path=/ui/; samesite=strict; max-age=${next ? 31536000 : 0}`;
    show();
  });
}

if (body.dataset.signIn !== undefined) {
  // A link from another site carries no SameSite cookie even if the user is signed in, but this request does.
  fetch(location.href).then((response) => response.ok && location.replace(location.href));
} else {
  setUpThemeButton();
  setUpShortcuts();
  localizeTimes(document);
  if (body.dataset.pause === undefined) {
    setUpFilterForms();
    updateLeaseCountdowns();
    setInterval(updateLeaseCountdowns, 1000);
    updateEventStream();
    setInterval(updateEventStream, 5000);
    scheduleRefresh(pollInterval);
    document.addEventListener("visibilitychange", () => {
      updateEventStream();
      scheduleRefresh(0);
    });
    showConnectionState("live", "Live");
  }
}
