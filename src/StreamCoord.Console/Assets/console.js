// What must happen in the browser: connecting, the keyboard, dialogs, the clipboard and the theme. Pages opt in by data attributes.
const app = document.getElementById('app');
const root = document.documentElement;

// Connection. All state is in the URL, so a reload restores the page from any silo.

let draft;
app.addEventListener('input', ({ target }) => { draft = target.matches('textarea') ? target : draft; });
app.addEventListener('close', () => { draft = null; }, true);

function reloadWhenBack() {
  document.getElementById('offline').hidden = false;
  setTimeout(async () => {
    const response = await fetch('icon.svg', { cache: 'no-store', signal: AbortSignal.timeout(3000) }).catch(() => null);
    // A reload would discard what a person has typed.
    response?.ok && !draft?.isConnected ? location.reload() : reloadWhenBack();
  }, 1000);
}

// A tab keeps the login with which it connected, so signing out reloads the others.
const signOuts = new BroadcastChannel('sign-out');
signOuts.onmessage = () => location.reload();
if (location.search === '?signed-out') {
  history.replaceState(null, '', './');
  signOuts.postMessage(null);
}

window.startConsole = name => {
  const interrupted = sessionStorage.interrupted ?? '';
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  Blazor.rootComponents.add(app, name, { zone, offsetMinutes: -new Date().getTimezoneOffset(), interrupted });
};

const webSockets = 1;
Blazor.start({
  configureSignalR: hub => hub.withUrl('_blazor', { skipNegotiation: true, transport: webSockets }).configureLogging('none'),
  reconnectionHandler: { onConnectionDown: reloadWhenBack, onConnectionUp() {} },
});

// After each render.

let updatedAt = performance.now();
let lastFocused;
let lastCurrent = null;
// The action that was submitted since the last render.
let unanswered;
new MutationObserver(changes => {
  unanswered = undefined;
  if (changes.some(change => change.attributeName === 'data-rounds')) {
    updatedAt = performance.now();
  }
  app.querySelector('dialog[data-modal]:not([data-shown])')?.showModal();
  app.querySelector('dialog[open]')?.setAttribute('data-shown', '');
  const field = app.querySelector('[data-focus]');
  if (field !== lastFocused) {
    (lastFocused = field)?.focus();
  }
  // On a narrow screen, the navigation scrolls sideways.
  const current = app.querySelector(':scope > nav [aria-current]');
  if (current && current !== lastCurrent) {
    lastCurrent = current;
    current.parentElement.scrollLeft = current.offsetLeft - current.parentElement.clientWidth / 3;
  }
  // On a narrow screen, each cell shows the title of its column.
  for (const cell of app.querySelectorAll('.table > table > tbody > tr:not(.details) > td:not([data-title])')) {
    cell.dataset.title = cell.closest('table').tHead.rows[0].cells[cell.cellIndex]?.textContent.trim() ?? '';
  }
  document.title = `${app.querySelector('h1')?.textContent ?? ''} · StreamCoord`;
}).observe(app, { childList: true, subtree: true, attributeFilter: ['data-rounds'] });

const staleSeconds = 10;
setInterval(() => {
  const seconds = Math.ceil((performance.now() - updatedAt) / 1000);
  app.querySelector('.age')?.setAttribute('data-age', seconds);
  app.querySelector('.age')?.toggleAttribute('data-stale', seconds > staleSeconds);
}, 1000);

// The second click of a double click, or a key that is held, would repeat the action or hit whatever has appeared since.

window.addEventListener('click', event => {
  if (event.detail > 1 && event.target.closest('button')) {
    event.preventDefault();
    event.stopPropagation();
  }
}, true);

window.addEventListener('keydown', event => {
  if (event.repeat && event.key === 'Enter' && !event.target.matches('textarea')) {
    event.preventDefault();
  }
}, true);

// A reload never sends an action again. But it loses the answer to one that is running, and the person must learn that.

window.addEventListener('submit', event => {
  // Without a connection, the browser would submit the form itself, and leave the page.
  if (!event.target.hasAttribute('action')) {
    event.preventDefault();
  }
  if (event.target.matches('.stack:not([action])') && document.getElementById('offline').hidden) {
    unanswered = event.submitter?.textContent.trim();
  }
});

window.addEventListener('pagehide', () => {
  sessionStorage.interrupted = app.querySelector('[data-running]')?.dataset.running ?? unanswered ?? '';
});

// Buttons with data-action.

root.style.colorScheme = localStorage.theme ?? '';
const actions = {
  close: button => button.closest('dialog').close(),
  help: () => document.getElementById('help').showModal(),
  copy(button) {
    const text = button.closest('[data-copy]')?.querySelector('pre').textContent ?? location.href;
    // Browsers offer the clipboard only on HTTPS and localhost.
    navigator.clipboard ? navigator.clipboard.writeText(text) : prompt('Copy this text:', text);
  },
  theme() {
    const opposite = matchMedia('(prefers-color-scheme: dark)').matches ? 'light' : 'dark';
    root.style.colorScheme = localStorage.theme = root.style.colorScheme === opposite ? '' : opposite;
  },
};
document.addEventListener('click', ({ target }) => actions[target.dataset.action]?.(target));

// Filters change the URL here, because a late answer from the server would undo a click on a link. The window hears an event last,
// so the server learns the text before the URL.

window.addEventListener('input', ({ target: { dataset: { parameter }, value } }) => {
  if (parameter) {
    const url = new URL(location);
    url.searchParams.delete('skip');
    value ? url.searchParams.set(parameter, value) : url.searchParams.delete(parameter);
    Blazor.navigateTo(url.href, { replaceHistoryEntry: true });
  }
});

// Charts show the sample under the pointer.

document.addEventListener('pointermove', ({ target, clientX }) => {
  const plot = target.closest?.('[data-points]');
  if (plot) {
    const { left, width } = plot.getBoundingClientRect();
    const points = plot.dataset.points.split('|');
    const index = Math.round(Math.min(1, Math.max(0, (clientX - left) / width)) * (points.length - 1));
    plot.dataset.point = points[index];
    plot.style.setProperty('--at', `${100 * index / Math.max(1, points.length - 1)}%`);
  }
});

// Keyboard. A key activates the element whose data-key names it.

const keysSwitch = document.getElementById('keys');
keysSwitch.checked = localStorage.keys !== 'false';
keysSwitch.onchange = () => { localStorage.keys = keysSwitch.checked; };

function activate(keys) {
  const matches = [...app.querySelectorAll('[data-key]')].filter(element => element.dataset.key === keys);
  const element = matches.find(one => one.matches('.filter')) ?? matches[0];
  element?.matches('input') ? element.focus() : element?.click();
  return element !== undefined;
}

function moveRow(step) {
  const rows = [...app.querySelectorAll('.table > table > tbody > tr:has(a)')];
  const index = rows.findIndex(row => row.contains(document.activeElement));
  rows[Math.max(0, index + step)]?.querySelector('a').focus();
}

let prefix = '';
document.addEventListener('keydown', event => {
  const { key, target } = event;
  const hasModifier = event.ctrlKey || event.metaKey || event.altKey;
  if (document.querySelector('dialog[open]')) {
    return;
  }
  if ((event.ctrlKey || event.metaKey) && key === 'k') {
    event.preventDefault();
    activate('g s');
    lastFocused?.focus();
  } else if (key === 'Escape') {
    event.preventDefault();
    target.blur();
  } else if (key === 'Enter' && target.matches('.filter')) {
    event.preventDefault();
    moveRow(1);
  } else if (keysSwitch.checked && !hasModifier && !target.matches('input, textarea, select')) {
    const keys = prefix + key;
    prefix = keys === 'g' ? 'g ' : '';
    if (keys === 'j' || keys === 'k') {
      moveRow(keys === 'j' ? 1 : -1);
    } else if (!(key === ' ' && target.matches('button, summary')) && activate(keys)) {
      event.preventDefault();
    }
  }
});
