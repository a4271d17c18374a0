import { useState } from 'preact/hooks'
import { Check, Confirm, Empty, Failure, texts, useResponse } from '../../../operations/dashboard/browser/view-api.ts'
import type { ReversalSpec, ReversalStatus } from '../shared/kinds.ts'
import { Changes, nameText } from './changes.tsx'
import { requestHistory } from './operations.ts'
import { words } from './texts.ts'

export interface ReversalRequest {
  title: string
  verb: string
  spec: ReversalSpec
  /** The operation may be one of several of a command. */
  isOfCommand?: boolean
}

/** An undo or a restore: shows the dry run, and does just what that has shown. */
export function Reversal({ spec: wished, isOfCommand, ...dialog }: ReversalRequest & { close(): void }) {
  const [command, setCommand] = useState(false)
  const [reason, setReason] = useState('')
  const spec = { ...wished, ...(command && { command }) }
  const { value: plan, error } = useResponse(() => requestHistory<ReversalStatus>('Reversal', spec, 'All'), [command])
  const act = async () => {
    const done = await requestHistory<ReversalStatus>('Reversal', {
      ...spec,
      digest: plan!.digest,
      reason: reason || undefined,
    })
    if (done.revision === undefined) throw new Error(done.obstacles[0]?.message ?? texts.editor.noChange)
    // The dialog stays open: the user has more to do.
    const [left] = done.unfinished ?? []
    if (left) throw new Error(`${words.done(done.message)} ${nameText(left)}: ${left.message}`)
    return words.done(done.message)
  }
  const isPossible = plan?.obstacles.length === 0 && plan.changes.length > 0
  return (
    <Confirm {...dialog} act={isPossible ? act : undefined} isWide>
      <input aria-label={words.reason} placeholder={words.reason} onInput={(e) => setReason(e.currentTarget.value)} />
      {isOfCommand && <Check label={words.wholeCommand} value={command} set={setCommand} />}
      <Failure error={error} />
      {plan?.obstacles.map((obstacle) => (
        <Failure key={obstacle} error={{ message: `${nameText(obstacle)}: ${obstacle.message}` }} />
      ))}
      {plan?.notes.map((note) => (
        <p key={note} class="note warn">
          {note}
        </p>
      ))}
      {plan?.changes.length ? (
        <Changes changes={plan.changes} />
      ) : (
        !error && <Empty isLoading={!plan}>{texts.editor.noChange}</Empty>
      )}
    </Confirm>
  )
}
