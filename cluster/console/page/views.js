// The choice of the view, and the keyboard. This file starts the page.

// lookAtKeys does not let the keys wait for the other nodes, once the page knows them.
const lookAtKeys = () => nodes.some(n => n.alive) ? Promise.all([refreshKeys(), listIndexes(), look()]) : look().then(() => Promise.all([refreshKeys(), listIndexes()]));

const refresh = {overview: [1200, look], keys: [5000, lookAtKeys], clients: [5000, async () => { await look(); await clients(); }], shell: [10000, lookAtSettings]};
let timer = 0, round = 0;

// turnTo makes a view the visible one. The shell takes the focus when it appears, but not on each refresh.
function turnTo(view) {
  const appears = $(view).hidden;
  for (const m of document.querySelectorAll('main')) m.hidden = m.id !== view;
  if (appears && view === 'shell') $('command').focus();
}

// show shows the view in the address, and keeps it up to date while the page is visible.
async function show() {
  const view = views.find(v => '#' + v === location.hash) ?? 'overview', own = ++round;
  clearTimeout(timer);
  for (const a of document.querySelectorAll('nav a')) a.hash === '#' + view ? a.setAttribute('aria-current', 'page') : a.removeAttribute('aria-current');
  if (document.hidden) return;
  const [pause, update] = refresh[view];
  let failed = false;
  if ($('login').hidden && nodes.length) turnTo(view);
  await guarded(async () => {
    if (!nodes.length || !$('login').hidden) await run([]); // the user may have to log in
    if (own !== round) return;
    document.querySelector('header').hidden = false;
    turnTo(view);
    await update();
  }, words => say('critical', words))().catch(e => { failed = e; });
  if (own === round && $('login').hidden) timer = setTimeout(show, pause);
  if (failed) throw failed;
}
document.addEventListener('visibilitychange', show);
addEventListener('hashchange', show);

// The keys 1 to 4 choose a view, / moves to its input, Escape leaves the input. In the shell, a letter starts a command wherever the focus is.
addEventListener('keydown', e => {
  if (e.ctrlKey || e.metaKey || e.altKey || document.querySelector('dialog[open]') || !$('login').hidden) return;
  if (e.key === 'Escape') document.activeElement.blur();
  if (e.target.matches('input, select')) return;
  if (views[e.key - 1]) {
    e.preventDefault(); // or the digit would reach the prompt of the shell
    location.hash = views[e.key - 1];
  }
  if (!$('shell').hidden && /^[a-z]$/i.test(e.key)) $('command').focus();
  if (e.key === '/') {
    e.preventDefault();
    const input = document.querySelector('main:not([hidden]) input');
    input?.focus();
    input?.select();
  }
});
show();
