/** Buttons and dialogs for admin calls. */
import type { VNode } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import { type CallName, callAccess } from '../../model/admin-calls.ts'
import { useAllowed } from '../cluster/access.ts'
import { refresh } from '../cluster/admin.ts'
import { Live, useLive } from '../state/live.ts'
import { route } from '../state/route.ts'
import { texts } from '../text/texts.ts'
import { Button, type Look, TextField } from './controls.tsx'
import { Confirm } from './dialog.tsx'
import type { Parent } from './layout.tsx'
import type { Column } from './table.tsx'

/** The shell renders the dialog, because the table row that opened it may disappear while the action runs. */
const shown = new Live<VNode | undefined>(undefined)
export const closeDialog = (): void => shown.set(undefined)
route.follow(closeDialog)

export const OpenDialog = () => useLive(shown) ?? null

export const RefreshButton = () => <Button act={refresh}>{texts.admin.refresh}</Button>

/** Opens a dialog. It is shown only to a user who may make the call. */
export function ActionButton({
  call,
  dialog,
  look,
  children,
}: Parent<{ call?: CallName; dialog: VNode; look?: Look }>) {
  return useAllowed(call ? callAccess('create', call) : undefined) ? (
    <Button look={look} act={() => shown.set(dialog)}>
      {children}
    </Button>
  ) : null
}

export function actionColumn<Item>(width: number, show: Column<Item>['show']): Column<Item> {
  return { title: texts.admin.actions, width, value: () => '', show, isFixed: true }
}

export interface RunningAction {
  /** Aborted when the dialog closes. */
  signal: AbortSignal
  /** Shows the current step. */
  report(step: string): void
}

interface ActionDialogProps {
  title: string
  verb: string
  look?: Look
  /** False while the user cannot know the consequences yet. */
  isReady?: boolean
  /** The user must type this name first. */
  typedName?: string
  /** Returns the message to announce, or the next dialog. */
  run(action: RunningAction): Promise<string | VNode>
}

/** Confirms an action and shows its progress. The page is refreshed afterwards, also after a failure. */
export function ActionDialog({ run, isReady = true, typedName, children, ...dialog }: Parent<ActionDialogProps>) {
  const [ending] = useState(new AbortController())
  const [typed, setTyped] = useState('')
  const [step, report] = useState('')
  useLayoutEffect(() => () => ending.abort(), [])
  let next: VNode | undefined
  const act = async () => {
    report(texts.admin.working)
    try {
      const outcome = await run({ signal: ending.signal, report })
      if (typeof outcome === 'string') return outcome
      next = outcome
      return ''
    } finally {
      report('')
      refresh()
    }
  }
  const isConfirmed = isReady && (typedName === undefined || typed.trim() === typedName)
  return (
    <Confirm
      {...dialog}
      isSticky
      act={isConfirmed ? act : undefined}
      close={() => ending.signal.aborted || shown.set(next)}
    >
      {children}
      {typedName && <TextField label={texts.admin.typeName(typedName)} value={typed} set={setTyped} />}
      {step && (
        <p class="note moving" role="status">
          {step}
        </p>
      )}
    </Confirm>
  )
}
