// Written by scripts/embed-dashboard.py from Web/dashboard.css.

extension EmbeddedFiles {
    static let style = ##"""
        /* Colours: blue for links, green for healthy, amber for warnings, red for failures, purple for maintenance. */
        :root {
          color-scheme: light dark;
          --ground: light-dark(#f4f5f7, #14171b);
          --panel: light-dark(#fff, #1b1f24);
          --line: light-dark(#dde1e6, #2e343b);
          --text: light-dark(#1c2126, #e3e7eb);
          --soft: light-dark(#59626c, #9aa5b1);
          --link: light-dark(#175a8c, #7cbcf0);
          --good: light-dark(#1b6e37, #7dce95);
          --fair: light-dark(#855400, #e5b35c);
          --bad: light-dark(#b3261e, #ff9a91);
          --maintenance: light-dark(#63409e, #c3a9f5);
          --accent: light-dark(#175a8c, #2f75ab);
          --fill: light-dark(#dbe9f4, #203a50);
          font: 14px/1.45 system-ui, "Segoe UI", Roboto, "Noto Sans", "Liberation Sans", sans-serif;
          font-variant-numeric: tabular-nums;
        }
        [data-theme="light"] { color-scheme: light; }
        [data-theme="dark"] { color-scheme: dark; }

        * { box-sizing: border-box; }
        body { margin: 0; background: var(--ground); color: var(--text); min-height: 100vh; }
        main, footer { padding: 0 20px; }
        main { outline: none; padding-top: 18px; }
        h1, h2, p, ul, dl, dd { margin: 0; padding: 0; }
        h1 { font-size: 20px; line-height: 28px; font-weight: 600; overflow-wrap: anywhere; }
        h2 { font-size: 14px; font-weight: 600; margin: 24px 0 8px; }
        ul { list-style: none; }
        a { color: var(--link); text-decoration: none; }
        a:hover { text-decoration: underline; }
        code { font: 12px/1.5 ui-monospace, "DejaVu Sans Mono", Menlo, Consolas, monospace; }
        :focus-visible { outline: 2px solid var(--link); outline-offset: 2px; border-radius: 3px; }
        [hidden] { display: none !important; }
        .skip { position: absolute; left: -999px; }
        .skip:focus { left: 12px; top: 10px; padding: 4px 10px; background: var(--panel); z-index: 1; }
        .hint, .kind, .note, .why { color: var(--soft); }
        p a, li a { text-decoration: underline;
          text-decoration-color: color-mix(in srgb, currentcolor 45%, transparent);
          text-underline-offset: 2px; }
        .empty { color: var(--soft); padding: 28px 0; }

        /* Header and footer */
        .top { display: flex; align-items: center; gap: 4px 18px; padding: 0 20px; min-height: 48px;
          background: var(--panel);
          border-bottom: 1px solid var(--line); }
        .top form { display: contents; }
        .brand { font-weight: 700; font-size: 16px; color: var(--text); }
        .top nav { display: flex; align-self: stretch; gap: 2px; flex: 1; }
        .top nav a { display: flex; align-items: center; padding: 0 10px; color: var(--soft);
          border-bottom: 2px solid transparent;
          border-top: 2px solid transparent; }
        .top nav a[aria-current] { color: var(--text); font-weight: 600; border-bottom-color: var(--link); }
        .node { color: var(--soft); max-width: 16em; overflow: hidden; text-overflow: ellipsis; white-space: nowrap; }
        #state { min-width: 4em; white-space: nowrap; color: var(--soft); }
        #state:not(:empty)::before { content: ""; display: inline-block; width: 8px; height: 8px; border-radius: 50%;
          margin-right: 6px; background: var(--good); }
        #state.lost { color: var(--bad); font-weight: 600; }
        #state.lost::before { background: var(--bad); }
        #theme { min-width: 5.8em; }
        .problems strong::after { content: ":"; }
        .problems { padding: 8px 20px; border-bottom: 1px solid var(--line); border-left: 4px solid var(--fair);
          background: var(--panel); overflow-wrap: anywhere; }
        footer { padding-top: 28px; padding-bottom: 20px; color: var(--soft); font-size: 12px; }

        /* Buttons and forms */
        button, .button, input, select { font: inherit; color: var(--text); background: var(--panel);
          border: 1px solid light-dark(#868f99, #6a7580); border-radius: 5px; padding: 4px 10px; height: 32px; }
        button, .button { display: inline-flex; align-items: center; white-space: nowrap; cursor: pointer;
          justify-content: center; }
        button:hover, .button:hover { background: var(--fill); text-decoration: none; }
        button.main { background: var(--accent); border-color: var(--accent); color: #fff; font-weight: 600; }
        .danger { color: var(--bad); }
        button.main.danger { background: #b3261e; border-color: #b3261e; color: #fff; }
        .actions { display: flex; flex-wrap: wrap; gap: 8px; margin: 20px 0 12px; }
        h1 + table, h1 + .facts, .facts + p { margin-top: 12px; }
        .title { display: flex; flex-wrap: wrap; align-items: center; gap: 12px; margin-bottom: 12px; min-height: 32px;
          }
        .title .button { margin-left: auto; }
        label > span:first-child { display: block; font-size: 12px; color: var(--soft); }
        .filter { display: flex; flex-wrap: wrap; align-items: end; gap: 8px 10px; margin: 12px 0 14px; }
        .filter label { flex: 0 1 130px; min-width: 0; }
        .filter .search { flex: 1 1 220px; }
        .filter input, .filter select { width: 100%; }
        .fields { max-width: 560px; display: grid; gap: 14px; margin-top: 16px; }
        .fields input, .fields select { width: 100%; }
        .fields .hint { font-size: 12px; }
        .fields details { display: grid; gap: 14px; }
        .fields details label { display: block; margin-top: 14px; }
        summary { cursor: pointer; color: var(--link); }
        .error, .done { padding: 8px 12px; margin: 12px 0; background: var(--panel);
          border-left: 4px solid var(--bad);
          max-width: 900px; overflow-wrap: anywhere; }
        .done { border-color: var(--good); }

        /* Tables have fixed column widths, so that updates do not move them */
        table { width: 100%; border-collapse: collapse; table-layout: fixed; background: var(--panel);
          border: 1px solid var(--line); }
        th, td { text-align: left; padding: 6px 10px; border-bottom: 1px solid var(--line); vertical-align: top;
          overflow: hidden; text-overflow: ellipsis; }
        th { font-size: 12px; font-weight: 600; color: var(--soft); white-space: nowrap; }
        tbody tr:last-child td { border-bottom: 0; }
        tbody tr:hover { background: light-dark(#f5f9fc, #20262c); }
        td { unicode-bidi: isolate; overflow-wrap: anywhere; }
        /* Endpoints wrap and are never truncated. */
        td.id, td.names, td.metadata, td.lease { white-space: nowrap; }
        td.names .why { white-space: normal; }
        td.id a, td.names a, td.names span, td.metadata code { display: block; overflow: hidden;
          text-overflow: ellipsis; }
        th a { color: inherit; display: block; }
        th a::after { content: " ↕" / ""; opacity: 0.6; }
        th[aria-sort] { color: var(--text); }
        th[aria-sort="ascending"] a::after { content: " ↑" / ""; opacity: 1; }
        th[aria-sort="descending"] a::after { content: " ↓" / ""; opacity: 1; }
        .kind { font-size: 12px; margin-left: 8px; }
        td .kind { display: block; margin-left: 0; }
        .count { width: 96px; }
        .state { width: 164px; }
        .event, .size { width: 130px; }
        .health { width: 200px; }
        .id { width: 174px; }
        .lease { width: 142px; }
        .tags { width: 11%; }
        .names, .problem { width: 17%; }
        p.names { width: auto; }
        .words { width: 24%; }
        table:has(.space) .words { width: 15%; }
        .source { width: 100px; }
        .space { width: 120px; }
        .time { width: 100px; }
        .trip { width: 100px; }
        .date { width: 196px; }
        .metadata { width: 11%; }
        .data, .output { width: 42%; }
        .down { display: inline-block; padding: 1px 6px; border-radius: 4px; font-size: 12px; font-weight: 600;
          color: #fff; background: #b3261e; }
        .down::before { content: "✕" / ""; margin-right: 4px; }
        tbody tr.outage { background: light-dark(#fdf0ef, #33201f); box-shadow: inset 4px 0 var(--bad); }
        .outage td:first-child { font-weight: 700; }
        .new { animation: new 2s ease-out; }
        @keyframes new { from { background: var(--fill); } }

        .status { white-space: nowrap; }
        span.status::before { content: ""; display: inline-block; width: 8px; height: 8px; border-radius: 50%;
          background: currentcolor; margin-right: 6px; }
        span.degraded::before { border-radius: 0; clip-path: polygon(50% 0, 100% 100%, 0 100%); }
        span.good { color: var(--good); }
        span.fair { color: var(--fair); }
        span.bad { color: var(--bad); }
        span.idle { color: var(--soft); }
        span.maintenance { color: var(--maintenance); }
        span.maintenance::before { border-radius: 0; }
        td .status + .status, td .down + .status { display: block; }
        td .reason { display: -webkit-box; -webkit-box-orient: vertical; -webkit-line-clamp: 3; overflow: hidden; }
        .tag { display: inline-block; max-width: 100%; overflow: hidden; text-overflow: ellipsis;
          vertical-align: bottom;
          white-space: nowrap; font-size: 12px; padding: 0 6px; margin: 1px 4px 1px 0; border: 1px solid var(--line);
          border-radius: 4px; }
        progress { appearance: none; display: inline-block; width: 64px; height: 6px; border: 0; border-radius: 3px;
          vertical-align: middle; margin-right: 8px; overflow: hidden; background: var(--line); }
        progress::-webkit-progress-bar { background: var(--line); }
        progress::-webkit-progress-value { background: var(--good); transition: width 1s linear; }
        progress::-moz-progress-bar { background: var(--good); }
        progress.short::-webkit-progress-value { background: var(--fair); }
        progress.short::-moz-progress-bar { background: var(--fair); }
        .left { display: inline-block; min-width: 3.4em; white-space: nowrap; }
        .pages, .pages div, .pages form { display: flex; flex-wrap: wrap; align-items: center; gap: 4px; }
        .pages { gap: 8px 16px; padding: 10px 0; }
        .pages .range { margin-right: auto; color: var(--soft); }
        .pages a { padding: 5px 8px; min-width: 30px; text-align: center; border-radius: 5px; }
        .pages a[aria-current] { background: var(--fill); color: var(--text); font-weight: 600; }
        .pages input { width: 84px; }

        /* Home page */
        .tiles { display: flex; flex-wrap: wrap; gap: 12px; margin-bottom: 20px; }
        .tile { flex: 1 1 120px; background: var(--panel); border: 1px solid var(--line); border-radius: 6px;
          padding: 10px 14px; min-width: 0; min-height: 104px; }
        .tile.wide { flex: 2 1 200px; }
        .tile h2 { margin: 0; font-size: 12px; font-weight: 400; color: var(--soft); }
        .figure { font-size: 22px; line-height: 32px; font-weight: 600; white-space: nowrap; }
        .figure .note { font-size: 12px; font-weight: 400; margin-left: 12px; }
        .bad .note a { color: var(--bad); }
        .chart { display: block; width: 100%; height: 32px; }
        .chart path { fill: none; stroke-width: 1.5; vector-effect: non-scaling-stroke; stroke: var(--link); }
        .chart .second { stroke: var(--soft); opacity: 0.6; }
        .split { display: grid; grid-template-columns: minmax(0, 1fr) 340px; gap: 24px; }
        aside h2 { margin: 6px 0 12px; }
        .feed li { display: grid; grid-template-columns: 58px 96px minmax(0, 1fr); gap: 6px; padding: 5px 0;
          font-size: 12px;
          border-bottom: 1px solid var(--line); }
        .feed time { color: var(--soft); }
        .feed .what { overflow-wrap: anywhere; color: var(--soft); }
        .feed .what span { display: inline-block; }
        .start { background: var(--panel); border: 1px solid var(--line); padding: 20px; }
        .start h2 { margin-top: 0; font-size: 16px; }
        .start pre { max-width: none; background: var(--ground); }

        /* Detail pages */
        .facts { background: var(--panel); border: 1px solid var(--line); max-width: 900px; margin-top: 12px; }
        .facts div { display: grid; grid-template-columns: 170px minmax(0, 1fr); gap: 12px; padding: 7px 14px;
          border-bottom: 1px solid var(--line); }
        .facts div:last-child { border-bottom: 0; }
        dt { color: var(--soft); }
        dd { overflow-wrap: anywhere; unicode-bidi: isolate; }
        .checks { max-width: 900px; }
        .checks code { white-space: pre-wrap; }
        .policy { margin-top: 4px; }
        .names .dns { margin-right: 12px; }
        p.names { overflow-wrap: anywhere; }
        .path { font-size: 13px; overflow-wrap: anywhere; }
        nav.path { margin-bottom: 8px; }
        nav.path a + a::before { content: "›" / ""; display: inline-block; margin: 0 6px; color: var(--soft); }
        .directory { font-weight: 600; }
        h1.key { flex: 1 1 240px; white-space: pre-wrap; }
        pre { margin: 10px 0; padding: 10px 14px; background: var(--panel); border: 1px solid var(--line);
          max-width: 900px; white-space: pre-wrap; overflow-wrap: anywhere; }
        pre.binary { white-space: pre; overflow-x: auto; }
        .list li { padding: 5px 0; max-width: 900px; overflow-wrap: anywhere; }
        .reasons li { display: grid; grid-template-columns: 80px minmax(0, 1fr); padding: 4px 0; max-width: 900px;
          overflow-wrap: anywhere; }
        .reasons .kind { margin: 0; line-height: 20px; }
        .outcome { padding: 6px 0; }
        .outcome .status { font-weight: 600; margin-right: 12px; }
        .alone { display: grid; place-items: center; }
        .alone main { width: min(380px, 100%); }
        .alone form { display: grid; gap: 14px; margin: 16px 0; }
        .alone input { width: 100%; }
        .alone p { margin-top: 8px; }

        /* Hide metadata to make room for the endpoint. The instance page also shows it. */
        @media (960px < width < 1400px) {
          .metadata { display: none; }
        }
        @media (960px < width <= 1200px) {
          .id { width: 120px; }
          .lease { width: 108px; }
          .lease progress { width: 30px; }
        }
        @media (max-width: 1200px) {
          .split { grid-template-columns: minmax(0, 1fr); }
        }

        /* Rows become cards */
        @media (max-width: 960px) {
          main, footer { padding-left: 12px; padding-right: 12px; }
          .top { flex-wrap: wrap; padding: 8px 12px 0; }
          .top nav { order: 1; flex: 1 0 100%; overflow-x: auto; min-height: 38px; }
          .top nav a { padding: 0 5px; font-size: 13px; }
          .node { flex: 1; }
          .wide:not(.tile) { display: none; }
          .tiles { gap: 8px; }
          .tile { flex: 1 1 40%; padding: 8px 10px; min-height: 0; }
          .tile.wide { flex-basis: 40%; order: 1; }
          .tile .figure { font-size: 18px; line-height: 26px; }
          .tile .figure .note { display: block; margin: -4px 0 0; line-height: 18px; }
          .tile.wide .chart { height: 24px; }
          thead { position: absolute; left: -9999px; }
          table, tbody { display: block; }
          tr { display: grid; grid-template-columns: minmax(0, 1fr) minmax(0, 1fr); padding: 8px 12px; gap: 6px 12px;
            border-bottom: 1px solid var(--line); }
          tr:last-child { border-bottom: 0; }
          .sortable thead { position: static; display: block; border-bottom: 1px solid var(--line); }
          .sortable thead tr { display: flex; flex-wrap: wrap; gap: 0 14px; padding: 2px 12px; }
          .sortable th { width: auto; border: 0; padding: 0; }
          .sortable th a { padding: 6px 0; }
          .sortable th:not(:has(a)) { position: absolute; left: -9999px; }
          td { width: auto !important; border: 0; padding: 0; }
          td:first-child { grid-column: 1 / -1; font-weight: 600; }
          td:empty { display: none; }
          td:not(:first-child)::before { content: attr(data-label); display: block; font-size: 12px;
          color: var(--soft); }
          td.endpoint, td.names, td.problem, td.metadata, td.data, td.rdata, td.output { grid-column: 1 / -1; }
          td .down { font-size: 11px; }
          .facts div { grid-template-columns: 104px minmax(0, 1fr); padding: 6px 10px; }
          .filter label { flex: 1 1 30%; }
          .filter .search { flex-basis: 100%; }
        }
        @media (prefers-reduced-motion: reduce) {
          * { animation: none !important; transition: none !important; }
        }

        """##
}
