import { useLayoutEffect, useRef } from 'preact/hooks'
import { Live, useAttempt } from '../state/live.ts'
import { texts } from '../text/texts.ts'
import { Button, Form, type Look } from './controls.tsx'
import { Failure, type Parent } from './layout.tsx'

/** What was just done, shown and read aloud for a moment. */
export const notice = new Live('')
let noticeTimer: number | undefined

export function announce(text: string): void {
  notice.set(text)
  clearTimeout(noticeTimer)
  noticeTimer = setTimeout(() => notice.set(''), 5000)
}

/** `isSticky`: a click outside does not close it, because input or a running action would be lost. */
type DialogProps = Parent<{ title: string; isSticky?: boolean; isWide?: boolean; close(): void }>

/** The first click may have opened this dialog, with one of its buttons under the pointer. */
function ignoreDoubleClick(event: MouseEvent): void {
  if (event.detail < 2 || !(event.target as Element).closest('button')) return
  event.preventDefault()
  event.stopPropagation()
}

/**
 * A native dialog: it traps the focus, closes on Escape, and restores the focus. Closing cancels a running action,
 * so while it `isBusy`, only its own button closes it, and the browser asks before it leaves the page.
 */
export function Dialog({ title, isWide, isSticky, isBusy, close, children }: DialogProps & { isBusy?: boolean }) {
  const element = useRef<HTMLDialogElement>(null)
  useLayoutEffect(() => {
    const dialog = element.current!
    dialog.showModal()
    return () => dialog.close()
  }, [])
  useLayoutEffect(() => {
    if (!isBusy) return
    const hold = (event: Event) => event.preventDefault()
    addEventListener('beforeunload', hold)
    return () => removeEventListener('beforeunload', hold)
  }, [isBusy])
  return (
    <dialog
      closedby={isBusy ? 'none' : isSticky ? 'closerequest' : 'any'}
      ref={element}
      class={isWide ? 'dialog wide' : 'dialog'}
      aria-label={title}
      onCancel={close}
      onClickCapture={ignoreDoubleClick}
    >
      <h2>{title}</h2>
      {children}
    </dialog>
  )
}

interface Deed {
  verb: string
  look?: Look
  /** Returns the message to announce. Absent if there is nothing to do yet. */
  act?(): Promise<string>
}

/** Asks for confirmation of a change, and stays open with the server's error if it is refused. */
export function Confirm({ verb, look = 'primary', act, children, ...dialog }: DialogProps & Deed) {
  const { isBusy, error, attempt } = useAttempt()
  return (
    <Dialog {...dialog} isBusy={isBusy}>
      <Form class="stack" submit={() => act && attempt(() => act().then(announce).then(dialog.close))}>
        {children}
        <Failure error={error} />
        <div class="row end">
          <Button act={dialog.close}>{texts.common.cancel}</Button>
          <Button look={look} isBusy={isBusy || !act}>
            {verb}
          </Button>
        </div>
      </Form>
    </Dialog>
  )
}
