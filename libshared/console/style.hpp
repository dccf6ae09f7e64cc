// The page's style sheet. The classes good, warn, bad, fill, more, rest and h1 to h8 set the colour --c, which each element uses in its own way.
#pragma once

namespace ddb::console {

inline constexpr const char* style_sheet = R"css(
:root { color-scheme: light dark; --ground: #f3f4f7; --card: #fff; --ink: #1b2230; --soft: #626c7e; --rule: #e2e5eb; --key: #eef0f4 }
@media (prefers-color-scheme: dark) {
  :root { --ground: #10141b; --card: #1a202a; --ink: #e4e8ef; --soft: #97a1b3; --rule: #2c3442; --key: #2a3342 }
}
.good { --c: #1f9d61 } .warn { --c: #e39a0c } .bad { --c: #d32f3c } .fill { --c: #3572e0 } .more { --c: #9a5be0 } .rest { --c: #9aa4b5 }
.h1 { --c: #fdc86a55 } .h2 { --c: #fdc86aaa } .h3 { --c: #fdb04c } .h4 { --c: #fb8f3c }
.h5 { --c: #f5672e } .h6 { --c: #e43d26 } .h7 { --c: #c41a29 } .h8 { --c: #96052b }
@media (prefers-color-scheme: dark) {
  .h1 { --c: #3a2230 } .h2 { --c: #662538 } .h3 { --c: #962b3a } .h4 { --c: #c43c33 }
  .h5 { --c: #e7632d } .h6 { --c: #f8912f } .h7 { --c: #fcc04e } .h8 { --c: #fdee9c }
}

* { box-sizing: border-box; margin: 0 }
body { background: var(--ground); color: var(--ink); font: 14px/1.45 system-ui, sans-serif; font-variant-numeric: tabular-nums }
main { display: grid; grid-template-columns: repeat(2, minmax(0, 1fr)); gap: 12px; max-width: 1280px; margin: auto; padding: 12px 16px 32px }
main > * { grid-column: 1 / -1 }
main > .half { grid-column: span 1 }
a { color: #3f7de8 }
b { font-weight: 600 }
code, kbd, samp { font: 12.5px/1.5 ui-monospace, monospace }
kbd { background: var(--key); color: var(--ink); border: 1px solid var(--rule); border-radius: 4px; padding: 1px 6px; user-select: all;
      display: inline-block; margin: 1px 0 }
p, li, dd, .w { overflow-wrap: anywhere }
nav { display: flex; gap: 12px; align-items: baseline; color: var(--soft) }
nav b { font-size: 20px; font-weight: 800; color: var(--ink) }
nav time { margin-left: auto }
section, .figure { background: var(--card); border: 1px solid var(--rule); border-radius: 8px; padding: 12px 16px }
section { overflow-x: auto }
section > * + * { margin-top: 8px }
header { display: flex; flex-wrap: wrap; gap: 0 12px; justify-content: space-between; align-items: baseline }
header code { color: var(--soft); font-size: 11.5px }
h2 { font-size: 15px }
h3 { font-size: 12px; color: var(--soft); text-transform: uppercase; letter-spacing: .06em; padding-top: 4px }
.note { color: var(--soft); font-size: 12.5px }
.trouble { color: #d32f3c }

#health { padding: 0; overflow: hidden; border-color: var(--c) }
#health header { background: var(--c); color: #fff; padding: 12px 16px }
#health.warn header { color: #241800 }
#health header code { color: inherit }
h1 { font-size: 22px }
#health ul { list-style: none; padding: 0; margin: 0 }
#health li { padding: 9px 16px 9px 11px; border-left: 5px solid var(--c) }
#health li + li { border-top: 1px solid var(--rule) }
#health li b { font-size: 15px }
#health li p { color: var(--soft); margin-top: 2px }
#health kbd { font-size: 13.5px; font-weight: 600 }

.figures { display: flex; flex-wrap: wrap; gap: 12px }
.figure { flex: 1 1 auto; color: var(--soft); font-size: 12.5px; padding: 8px 14px }
.figure b { display: block; font-size: 21px; color: var(--ink); white-space: nowrap }
.figure.warn, .figure.bad { border-color: var(--c); box-shadow: inset 0 -4px var(--c) }

svg { display: block; width: 100%; height: 100% }
path { fill: var(--c) }
path.area { opacity: .14 }
path.line, path.grid { fill: none; stroke: var(--c); stroke-width: 1.6; vector-effect: non-scaling-stroke }
path.grid { stroke: var(--rule); stroke-width: 1 }
.chart { display: grid; grid-template: var(--height, 110px) auto / 52px minmax(0, 1fr); gap: 4px 8px; color: var(--soft); font-size: 11px;
         padding-top: 6px }
.chart svg { overflow: visible }
.x, .y { display: flex; justify-content: space-between }
.x { grid-column: 2 }
.y { flex-direction: column; text-align: right; margin: -8px 0; white-space: nowrap }
.heat { grid-template-columns: min(28%, 170px) minmax(0, 1fr) }
.heat svg { background: var(--ground); shape-rendering: crispEdges }
.keys { position: relative }
.keys span { position: absolute; width: 100%; text-align: right; white-space: nowrap; overflow: hidden; text-overflow: ellipsis }
.legend { display: flex; flex-wrap: wrap; gap: 0 14px; color: var(--soft); font-size: 12.5px }
.legend i { display: inline-block; width: 9px; height: 9px; border-radius: 2px; background: var(--c); margin-right: 5px }
.scale i { width: 14px; border-radius: 0; margin: 0 }
.strip { height: 14px; border-radius: 3px; overflow: hidden }
.bar { display: flex; height: 6px; min-width: 70px; border-radius: 3px; overflow: hidden; background: var(--key) }
.bar i { background: var(--c); min-width: 2px }

.nodes { display: grid; grid-template-columns: repeat(auto-fill, minmax(240px, 1fr)); gap: 8px }
.node { border: 1px solid var(--rule); border-radius: 6px; padding: 8px 10px 10px; font-size: 12.5px }
.node h4, .node p { display: flex; flex-wrap: wrap; gap: 0 8px; justify-content: space-between }
.node h4 { font-size: 14px }
.node p span { color: var(--soft) }
.node .bar + p { margin-top: 4px }
.node em { font-style: normal; font-size: 12.5px; color: var(--c) }
.node.bad, .node.warn { border-color: var(--c); box-shadow: 0 0 0 1px var(--c) }
.node.bad em, .node.warn em { background: var(--c); color: #fff; border-radius: 4px; padding: 1px 7px }
.node.warn em { color: #241800 }
dl { display: grid; grid-template-columns: auto minmax(0, 1fr); gap: 1px 14px; font-size: 12.5px; padding-top: 4px }
dt { color: var(--soft) }
dd.legend { color: inherit }

table { width: 100%; border-collapse: collapse; font-size: 13px }
th { color: var(--soft); font-size: 11.5px; font-weight: 400; text-align: left }
th, td { padding: 4px 7px; vertical-align: baseline; white-space: nowrap }
td { border-top: 1px solid var(--rule) }
td .bar { display: inline-flex; width: 70px }
.n { text-align: right }
.w { width: 100%; white-space: normal }
#sessions samp { display: block }
tr.warn { background: #e39a0c1c }
tr.warn td:first-child { box-shadow: inset 3px 0 var(--c) }

@media (min-width: 901px) { dl { grid-template-columns: auto minmax(0, 3fr) auto minmax(0, 2fr) } }
@media (max-width: 900px) { main > .half { grid-column: 1 / -1 } }
@media (max-width: 640px) {
  main { padding: 8px; gap: 8px }
  section { padding: 10px }
  h1 { font-size: 19px }
  .o { display: none }
  .figures { gap: 8px }
  .figure b { font-size: 17px }
  .nodes { grid-template-columns: repeat(auto-fill, minmax(150px, 1fr)) }
  th, td { padding: 4px }
}
)css";

}  // namespace ddb::console
