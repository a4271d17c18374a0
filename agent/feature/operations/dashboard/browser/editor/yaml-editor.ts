import { defaultKeymap, history, historyKeymap } from '@codemirror/commands'
import { yaml } from '@codemirror/lang-yaml'
import { syntaxHighlighting } from '@codemirror/language'
import { lintKeymap } from '@codemirror/lint'
import { StateEffect, StateField } from '@codemirror/state'
import { Decoration, type DecorationSet, EditorView, keymap, lineNumbers } from '@codemirror/view'
import { classHighlighter } from '@lezer/highlight'
import { styleNonce } from '../style/nonce.ts'
import { texts } from '../text/texts.ts'
import { schemaHelp } from './schema-help.ts'

export interface Diagnostic {
  from: number
  message: string
}

const setNotes = StateEffect.define<DecorationSet>()

/** The diagnostics move with their lines during editing, and stay until the next dry run. */
const notes = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update: (shown, { effects, changes }) => effects.find((effect) => effect.is(setNotes))?.value ?? shown.map(changes),
  provide: (field) => EditorView.decorations.from(field),
})

/** Shows each error below its line, and moves the cursor to the first one. */
export function showDiagnostics(view: EditorView, faults: Diagnostic[]): void {
  const { doc } = view.state
  const byLine = Map.groupBy(faults, ({ from }) => doc.lineAt(Math.min(from, doc.length)).from)
  // Drawn by the style sheet, because the End key would jump past an editor widget into the next line.
  const ranges = [...byLine].map(([from, own]) =>
    Decoration.line({ attributes: { 'data-fault': own.map(({ message }) => message).join('\n') } }).range(from),
  )
  view.dispatch({ effects: setNotes.of(Decoration.set(ranges, true)) })
  const anchor = ranges[0] && doc.lineAt(ranges[0].from).to
  if (anchor === undefined) return
  view.dispatch({ selection: { anchor }, effects: EditorView.scrollIntoView(anchor, { y: 'center' }) })
  view.focus()
}

/** Tab is left to the browser, so that keyboard users can leave the editor. */
export function openEditor(parent: Element, doc: string, calls: { changed(text: string): void; submit(): void }) {
  const run = () => {
    calls.submit()
    return true
  }
  const extensions = [
    lineNumbers(),
    history(),
    yaml(),
    syntaxHighlighting(classHighlighter),
    schemaHelp,
    notes,
    keymap.of([{ key: 'Mod-s', run }, ...defaultKeymap, ...historyKeymap, ...lintKeymap]),
    EditorView.lineWrapping,
    EditorView.cspNonce.of(styleNonce),
    EditorView.contentAttributes.of({ 'aria-label': texts.tabs.yaml, tabindex: '0' }),
    EditorView.updateListener.of(({ docChanged, state }) => docChanged && calls.changed(state.doc.toString())),
  ]
  return new EditorView({ parent, doc, extensions })
}
