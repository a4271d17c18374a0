import { defaultKeymap, history, historyKeymap } from '@codemirror/commands'
import { yaml } from '@codemirror/lang-yaml'
import { syntaxHighlighting } from '@codemirror/language'
import { lintKeymap } from '@codemirror/lint'
import { StateEffect, StateField } from '@codemirror/state'
import { Decoration, type DecorationSet, EditorView, keymap, lineNumbers, WidgetType } from '@codemirror/view'
import { classHighlighter } from '@lezer/highlight'
import { styleNonce } from '../style/nonce.ts'
import { texts } from '../texts.ts'
import { schemaHelp } from './schema-help.ts'

export interface PlacedFault {
  from: number
  message: string
}

class FaultNote extends WidgetType {
  constructor(private readonly message: string) {
    super()
  }

  toDOM(): HTMLElement {
    return Object.assign(document.createElement('div'), { className: 'fault bad', textContent: this.message })
  }
}

const setNotes = StateEffect.define<DecorationSet>()

/** They move with their lines while these are mended, and stay until the server is asked again. */
const notes = StateField.define<DecorationSet>({
  create: () => Decoration.none,
  update: (shown, { effects, changes }) => effects.find((effect) => effect.is(setNotes))?.value ?? shown.map(changes),
  provide: (field) => EditorView.decorations.from(field),
})

/** Writes each refusal below its line, and goes to the first. */
export function showFaults(view: EditorView, faults: PlacedFault[]): void {
  const { doc } = view.state
  const ranges = faults.map(({ from, message }) =>
    Decoration.widget({ widget: new FaultNote(message), block: true, side: 1 }).range(
      doc.lineAt(Math.min(from, doc.length)).to,
    ),
  )
  view.dispatch({ effects: setNotes.of(Decoration.set(ranges, true)) })
  const anchor = ranges[0]?.from
  if (anchor === undefined) return
  view.dispatch({ selection: { anchor }, effects: EditorView.scrollIntoView(anchor, { y: 'center' }) })
  view.focus()
}

/** Tab is left to the browser, so that a keyboard gets out again. */
export function openEditor(parent: Element, doc: string, calls: { changed(text: string): void; submit(): void }) {
  const run = () => {
    calls.submit()
    return true
  }
  const extensions = [
    ...[lineNumbers(), history(), yaml(), syntaxHighlighting(classHighlighter), schemaHelp, notes],
    keymap.of([{ key: 'Mod-s', run }, ...defaultKeymap, ...historyKeymap, ...lintKeymap]),
    EditorView.lineWrapping,
    EditorView.cspNonce.of(styleNonce),
    EditorView.contentAttributes.of({ 'aria-label': texts.tabs.yaml, tabindex: '0' }),
    EditorView.updateListener.of(({ docChanged, state }) => docChanged && calls.changed(state.doc.toString())),
  ]
  return new EditorView({ parent, doc, extensions })
}
