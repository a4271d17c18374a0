import type { EditorView } from '@codemirror/view'
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { isObject } from '../../../../../../api/object/json-value.ts'
import type { ApiObject } from '../../../../../../api/object/object.ts'
import { editable, valueOfDocument, yamlDocument, yamlText } from '../../model/edit.ts'
import { fieldErrorsOf, positionOf } from '../../model/field-position.ts'
import { RequestError, sessionSecret } from '../cluster/request.ts'
import type { Subject } from '../cluster/subject.ts'
import { useAttempt } from '../state/live.ts'
import { texts } from '../text/texts.ts'
import { Button } from '../widget/controls.tsx'
import { Confirm } from '../widget/dialog.tsx'
import { Diff } from '../widget/diff.tsx'
import { Empty, Failure, Heading } from '../widget/layout.tsx'
import { type Proposal, proposeEdit, proposeNew } from './proposal.ts'
import { openEditor, showDiagnostics } from './yaml-editor.ts'

const words = texts.editor

/** Unapplied edits by object uid, so that switching to another view does not lose them. */
const drafts = new Map<string, { text: string; base?: ApiObject }>()
addEventListener('beforeunload', (event) => drafts.size > 0 && sessionSecret.value && event.preventDefault())

/** Proposes the editor's manifest. Errors are shown at their lines, and thrown. */
async function review(view: EditorView, propose: (manifest: object) => Promise<Proposal>): Promise<Proposal> {
  const document = yamlDocument(view.state.doc.toString())
  const unread = document.errors.map(({ pos, code, message }) => ({
    from: pos[0],
    message: code === 'MULTIPLE_DOCS' ? words.oneAtATime : message,
  }))
  showDiagnostics(view, unread)
  const manifest = unread.length === 0 && valueOfDocument(document)
  if (!isObject(manifest)) throw new Error(unread[0]?.message ?? words.unknownKind)
  try {
    return await propose(manifest)
  } catch (error) {
    const faults = error instanceof RequestError ? fieldErrorsOf(error.message, error.causes) : []
    showDiagnostics(
      view,
      faults.flatMap(({ field, message }) => (field ? { ...positionOf(document, field), message } : [])),
    )
    throw error
  }
}

function Review({ proposal, applied, close }: { proposal: Proposal; applied(): void; close(): void }) {
  const { diff, warnings } = proposal
  const apply = async () => {
    const { metadata } = await proposal.apply()
    applied()
    return words.applied(metadata.name!)
  }
  return (
    <Confirm
      title={words.reviewTitle}
      verb={words.apply}
      act={diff.length > 0 ? apply : undefined}
      close={close}
      isWide
    >
      {warnings.map((warning) => (
        <p key={warning} class="note warn">
          {warning}
        </p>
      ))}
      {diff.length > 0 ? <Diff lines={diff} /> : <Empty>{words.noChange}</Empty>}
    </Confirm>
  )
}

/** Follows the object until the user types. Without an object, it creates a new one. */
function Editor({ kind, object }: Partial<Subject>) {
  const id = object?.metadata.uid ?? ''
  const stored = useMemo(() => (object ? yamlText(editable(object)) : ''), [object])
  const parent = useRef<HTMLDivElement>(null)
  const view = useRef<EditorView>(null)
  const [isEdited, setEdited] = useState(drafts.has(id))
  const [proposal, setProposal] = useState<Proposal>()
  const { isBusy, error, attempt } = useAttempt()
  const base = () => drafts.get(id)?.base ?? object
  const propose = (manifest: object) => (kind ? proposeEdit(kind, base()!, manifest) : proposeNew(manifest))
  const submit = () => attempt(() => review(view.current!, propose).then(setProposal))
  const changed = (text: string) => {
    if (text === stored) drafts.delete(id)
    else drafts.set(id, { text, base: base() })
    setEdited(drafts.has(id))
  }
  // The editor is created once, and calls the callbacks of the latest render.
  const calls = Object.assign(useRef({}).current, { submit, changed })
  useLayoutEffect(() => {
    const editor = openEditor(parent.current!, drafts.get(id)?.text ?? stored, calls)
    view.current = editor
    return () => editor.destroy()
  }, [])
  useLayoutEffect(() => {
    const editor = view.current!
    if (isEdited || editor.state.doc.toString() === stored) return
    editor.dispatch({ changes: { from: 0, to: editor.state.doc.length, insert: stored } })
    showDiagnostics(editor, [])
  }, [stored, isEdited])
  return (
    <>
      <div class="card pane editor" ref={parent} />
      <Failure error={isEdited ? error : undefined} />
      <div class="row">
        <Button look="primary" isBusy={isBusy} act={submit}>
          {words.review}
        </Button>
        {isEdited && <Button act={() => changed(stored)}>{words.discard}</Button>}
        <small class="last minor">{words.keys}</small>
      </div>
      {proposal && <Review proposal={proposal} applied={() => changed(stored)} close={() => setProposal(undefined)} />}
    </>
  )
}

export function Edit(subject: Subject) {
  const { status, metadata } = subject.object
  return (
    <>
      <Editor key={metadata.uid} {...subject} />
      {status && (
        <details class="card">
          <summary>{words.status}</summary>
          <pre class="code">{yamlText(status)}</pre>
        </details>
      )}
    </>
  )
}

export function Create() {
  return (
    <>
      <Heading title={words.createTitle}>{words.createAdvice}</Heading>
      <Editor />
    </>
  )
}
