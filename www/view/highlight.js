// Colours a line of Rust. The excerpts have neither block comments nor strings that span lines.

import { html } from '../vendor/lit-html.js';

const KEYWORDS =
  'as async await else false fn for if in let loop match move mut pub ref return self true while';
const TOKENS = new RegExp(
  [
    '(?<comment>//.*)',
    String.raw`(?<literal>"(?:\\.|[^"\\])*"|\b\d[\d_]*\b)`,
    String.raw`(?<keyword>\b(?:${KEYWORDS.replaceAll(' ', '|')})\b)`,
    String.raw`(?<type>\b[A-Z]\w*)`,
    String.raw`(?<call>\w+(?=\())`,
    String.raw`\w+|\s+|.`,
  ].join('|'),
  'g',
);

/** @param {string} line */
export function highlight(line) {
  return [...line.matchAll(TOKENS)].map(({ 0: text, groups = {} }) => {
    const kind = Object.keys(groups).find((name) => groups[name]);
    return kind ? html`<span class="rust-${kind}">${text}</span>` : text;
  });
}
