/** Editor help from the server's schema: completions, field descriptions and validation. */
import { autocompletion, type CompletionContext, type CompletionResult } from '@codemirror/autocomplete'
import { type Diagnostic, linter } from '@codemirror/lint'
import type { EditorState, Extension } from '@codemirror/state'
import { hoverTooltip } from '@codemirror/view'
import { valueOfDocument, yamlDocument } from '../../model/edit.ts'
import { keyColumn, keyOf, keysAround, positionOf } from '../../model/field-position.ts'
import { KindSchema, type Schema } from '../../model/kind-schema.ts'
import { kindNamed, servedKinds, versionPath } from '../cluster/kinds.ts'
import { requestApi } from '../cluster/request.ts'
import { texts } from '../text/texts.ts'

const documents = new Map<string, Promise<{ components: { schemas: Record<string, Schema> } }>>()

/**
 * The schema of the kind that the text names. Without it the editor offers no help, but the dry run still validates.
 */
async function schemaOf({ doc }: EditorState): Promise<KindSchema | undefined> {
  const lines = doc.toJSON()
  const told = (field: string) =>
    lines
      .find((line) => line.startsWith(`${field}:`))
      ?.slice(field.length + 1)
      .trim()
  const kind = kindNamed(servedKinds.value, { apiVersion: told('apiVersion'), kind: told('kind') })
  if (!kind || kind.apiVersion !== told('apiVersion')) return undefined
  const path = `/openapi/v3${versionPath(kind)}`
  if (!documents.has(path)) documents.set(path, requestApi(path))
  const document = await documents.get(path)!.catch(() => void documents.delete(path))
  return document && new KindSchema(document.components.schemas, kind)
}

async function complete({ state, pos, explicit }: CompletionContext): Promise<CompletionResult | null> {
  const schema = await schemaOf(state)
  if (!schema) return null
  const lines = state.sliceDoc(0, pos).split('\n')
  const [line, keys] = [lines.at(-1)!, keysAround(lines)]
  if (line.includes(': ')) {
    const field = schema.at([...keys, keyOf(line)])
    const values = field?.enum ?? (field?.type === 'boolean' ? [true, false] : [])
    return {
      from: pos - line.length + line.indexOf(': ') + 2,
      options: values.map((value) => ({ label: String(value) })),
    }
  }
  const around = schema.at(keys)
  if (!around || line.includes(':') || (keyOf(line) === '' && !explicit)) return null
  const options = Object.keys(schema.entryOf(around).properties ?? {}).map((label) => {
    const { type, description } = schema.at([...keys, label])!
    return { label, apply: `${label}: `, detail: type, info: description }
  })
  return { from: pos - keyOf(line).length, options, validFor: /^\w*$/ }
}

const meanings = hoverTooltip(async ({ state }, pos) => {
  const line = state.doc.lineAt(pos)
  const from = line.from + keyColumn(line.text)
  const key = keyOf(line.text)
  if (pos < from || pos > from + key.length) return null
  const keys = [...keysAround(state.sliceDoc(0, line.to).split('\n')), key]
  const textContent = (await schemaOf(state))?.at(keys)?.description
  const dom = Object.assign(document.createElement('p'), { className: 'meaning', textContent })
  return textContent ? { pos: from, end: from + key.length, create: () => ({ dom }) } : null
})

const misfits = linter(async ({ state }): Promise<Diagnostic[]> => {
  const document = yamlDocument(state.doc.toString())
  const within = (at: number) => Math.min(at, state.doc.length)
  if (document.errors.length > 0) {
    return document.errors.map(({ pos, message }) => ({
      from: within(pos[0]),
      to: within(pos[1]),
      severity: 'error',
      message,
    }))
  }
  const found = (await schemaOf(state))?.misfits(valueOfDocument(document)) ?? []
  return found.map(({ field, expected }) => ({
    ...positionOf(document, field),
    severity: 'warning',
    message: expected ? texts.editor.expected(expected) : texts.editor.unknownField,
  }))
})

export const schemaHelp: Extension = [autocompletion({ override: [complete], icons: false }), meanings, misfits]
