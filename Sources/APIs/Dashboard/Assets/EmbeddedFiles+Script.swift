// Written by scripts/embed-dashboard.py from Web/dashboard.js.

extension EmbeddedFiles {
    static let script = ##"""
        // Makes the pages live. They are whole without it: it asks for the page that is shown again when something has
        // changed, and puts what differs in its place.

        const body = document.body;
        const state = document.getElementById("state");
        /** When what is shown was asked for, by performance.now(). */
        let shownAt = performance.now();

        // What is shown, and how it is renewed

        /** The longest time between two looks, in milliseconds: heartbeats and figures make no events. */
        const pause = body.dataset.events ? 2000 : 1000;
        let timer = 0;
        /** When the next look is due, by performance.now(). */
        let due = Infinity;
        let isAsking = false;
        let isWanted = false;
        /** How long the last answer took: a server with much to show is asked less often. */
        let cost = 0;

        /** Looks after so many milliseconds, unless it is to look sooner anyway: no stream of changes puts that off. */
        function look(after) {
          const time = performance.now() + after;
          if (document.hidden || time >= due) return;
          clearTimeout(timer);
          timer = setTimeout(renew, after);
          due = time;
        }

        /** Something has changed. Many changes make one look. */
        function hear() {
          if (isAsking) isWanted = true;
          else look(Math.max(20, 2 * cost - (performance.now() - shownAt)));
        }

        async function renew() {
          due = Infinity;
          if (isAsking) return;
          isAsking = true;
          isWanted = false;
          const start = performance.now();
          const place = location.href;
          try {
            const answer = await fetch(place, { headers: { Accept: "text/html" }, signal: AbortSignal.timeout(20000) });
            if (answer.status === 401) {
              location.reload();
              return;
            }
            if (!answer.ok) throw new Error(answer.statusText);
            const fresh = new DOMParser().parseFromString(await answer.text(), "text/html");
            if (place === location.href) {
              shownAt = start;
              document.title = fresh.title;
              patchChildren(body, fresh.body);
              localize();
              countDown();
            }
            tell("live", "Live");
          } catch {
            const time = new Date(Date.now() - (performance.now() - shownAt)).toLocaleTimeString();
            tell("lost", `Disconnected · last updated ${time}`);
          }
          cost = Math.min(performance.now() - start, 2000);
          isAsking = false;
          look(isWanted ? Math.max(20, cost) : pause + 2 * cost);
        }

        function tell(kind, text) {
          if (!state || state.textContent === text) return;
          state.className = kind;
          state.textContent = text;
        }

        // Changes of the page

        /** Makes a node like another one, and touches only what differs. */
        function patch(node, fresh) {
          if (node.isEqualNode(fresh) || node.dataset?.own !== undefined) return;
          if (node.nodeType === Node.TEXT_NODE) {
            node.data = fresh.data;
            return;
          }
          for (const { name } of [...node.attributes]) {
            // What somebody has unfolded stays so.
            if (!fresh.hasAttribute(name) && name !== "open") node.removeAttribute(name);
          }
          for (const { name, value } of fresh.attributes) {
            if (node.getAttribute(name) !== value) node.setAttribute(name, value);
          }
          // Nobody's writing is overwritten.
          if (node !== document.activeElement) patchChildren(node, fresh);
        }

        function patchChildren(node, fresh) {
          const known = new Map();
          for (const child of node.children) if (child.dataset.key !== undefined) known.set(child.dataset.key, child);
          let place = node.firstChild;
          for (const next of [...fresh.childNodes]) {
            const key = next.dataset?.key;
            let old = key === undefined ? place : known.get(key);
            while (key === undefined && old && (old.dataset?.key !== undefined || old.nodeName !== next.nodeName)) {
              old = old.nextSibling;
            }
            if (old) {
              if (old === place) place = place.nextSibling;
              else node.insertBefore(old, place);
              if (key !== undefined) known.delete(key);
              patch(old, next);
            } else {
              if (key !== undefined) next.classList.add("new");
              node.insertBefore(next, place);
            }
          }
          while (place) {
            const next = place.nextSibling;
            place.remove();
            place = next;
          }
        }

        /** Times in the reader's zone. */
        function localize() {
          for (const time of document.querySelectorAll("time")) {
            const date = new Date(time.dateTime);
            const isToday = date.toDateString() === new Date().toDateString();
            const text = isToday ? date.toLocaleTimeString("en-GB") : date.toLocaleDateString("en-CA");
            if (time.textContent !== text) time.textContent = text;
            time.title = date.toLocaleString();
          }
        }

        function countDown() {
          const passed = performance.now() - shownAt;
          for (const bar of document.querySelectorAll("progress[data-left]")) {
            const left = Math.max(0, bar.dataset.left - passed);
            bar.value = Math.min(left, bar.max);
            bar.classList.toggle("short", left < bar.max / 4);
            const text = duration(left);
            if (bar.nextSibling.textContent !== text) bar.nextSibling.textContent = text;
          }
        }

        function duration(milliseconds) {
          const seconds = Math.ceil(milliseconds / 1000);
          if (seconds < 120) return `${seconds} s`;
          if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
          return seconds < 172800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86400)} d`;
        }

        // Events

        let feed = null;

        /** Browsers open few connections to a server, so that a page has one only while it is seen. */
        function listen() {
          if (document.hidden || !body.dataset.events) {
            feed?.close();
            feed = null;
          } else if (!feed || feed.readyState === EventSource.CLOSED) {
            feed = new EventSource(body.dataset.events);
            for (const kind of ["ready", "registered", "updated", "deregistered", "expired", "compacted"]) {
              feed.addEventListener(kind, hear);
            }
          }
        }

        // What one does

        function filterForms() {
          let writing = 0;
          for (const button of document.querySelectorAll("form[data-filter] button")) button.hidden = true;
          const send = (form) => {
            const query = new URLSearchParams([...new FormData(form)].filter(([, value]) => value !== ""));
            history.replaceState(null, "", query.size ? `${form.action}?${query}` : form.action);
            if (isAsking) isWanted = true;
            else look(0);
          };
          document.addEventListener("input", (event) => {
            const form = event.target.form;
            if (form?.dataset.filter === undefined) return;
            clearTimeout(writing);
            writing = setTimeout(send, 150, form);
          });
          document.addEventListener("submit", (event) => {
            if (event.target.dataset.filter === undefined) return;
            event.preventDefault();
            clearTimeout(writing);
            send(event.target);
          });
        }

        function keys() {
          document.addEventListener("keydown", (event) => {
            const isWriting = event.target.closest("input, textarea, select");
            if (event.key !== "/" || isWriting || event.ctrlKey || event.metaKey || event.altKey) return;
            const search = document.querySelector("input[type=search]");
            if (!search) return;
            event.preventDefault();
            search.focus();
            search.select();
          });
        }

        function themes() {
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
          // Who comes by a link from elsewhere brings no cookie, although he may have signed in: the page itself does.
          fetch(location.href).then((answer) => answer.ok && location.replace(location.href));
        } else {
          themes();
          keys();
          localize();
          if (body.dataset.pause === undefined) {
            filterForms();
            countDown();
            setInterval(countDown, 1000);
            listen();
            setInterval(listen, 5000);
            look(pause);
            document.addEventListener("visibilitychange", () => {
              listen();
              look(0);
            });
            tell("live", "Live");
          }
        }

        """##
}
