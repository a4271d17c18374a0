import { FitAddon } from '@xterm/addon-fit'
import { Terminal } from '@xterm/xterm'
import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import { pathOf, pods } from '../cluster/kinds.ts'
import { follow, send } from '../cluster/streams.ts'
import { containerStatusesOf, type Subject, usePodsOf } from '../cluster/subject.ts'
import { allowTerminalStyles } from '../style/nonce.ts'
import { texts } from '../text/texts.ts'
import { Button, Check, Choice } from '../widget/controls.tsx'
import { Empty, Failure } from '../widget/layout.tsx'

allowTerminalStyles()

const words = texts.terminal
const shell = ['sh', '-c', 'export TERM=xterm-256color; command -v bash >/dev/null && exec bash; exec sh']
const inputLength = 8192

/** Connects the terminal to a command until that ends, with flow control in both directions. */
function join(terminal: Terminal, path: string, signal: AbortSignal): Promise<void> {
  let id = 0
  let typed = ''
  let isWaiting = true
  const flush = () => {
    isWaiting = typed !== ''
    // Never splits a surrogate pair.
    const length = typed.slice(0, inputLength).isWellFormed() ? inputLength : inputLength - 1
    if (isWaiting) send({ id, kind: 'input', text: typed.slice(0, length) })
    typed = typed.slice(length)
  }
  const resize = () => send({ id, kind: 'resize', columns: terminal.cols, rows: terminal.rows })
  terminal.onResize(resize)
  terminal.onData((text) => {
    typed += text
    if (!isWaiting) flush()
  })
  return follow({ kind: 'terminal', path }, signal, {
    opened(own) {
      id = own
      resize()
      flush()
    },
    data: (bytes) => terminal.write(bytes, () => send({ id, kind: 'shown', sizeBytes: bytes.length })),
    taken: flush,
  })
}

function Screen({ path, isRead }: { path: string; isRead: boolean }) {
  const element = useRef<HTMLDivElement>(null)
  const [end, setEnd] = useState<{ error?: Error }>()
  const [terminal] = useState(() => {
    const fontFamily = getComputedStyle(document.body).getPropertyValue('--mono')
    // A program's output opens no links.
    const linkHandler = { activate() {} }
    return new Terminal({ fontFamily, fontSize: 13, scrollback: 5000, theme: { background: '#10161b' }, linkHandler })
  })
  useLayoutEffect(() => {
    const [fit, closing] = [new FitAddon(), new AbortController()]
    terminal.loadAddon(fit)
    terminal.open(element.current!)
    // Tab goes to the shell. Shift+Tab moves the focus out of the terminal.
    terminal.attachCustomKeyEventHandler(({ key, shiftKey }) => !(key === 'Tab' && shiftKey))
    const sizes = new ResizeObserver(() => fit.fit())
    sizes.observe(element.current!)
    terminal.focus()
    join(terminal, path, closing.signal).then(
      () => setEnd({}),
      (error) => setEnd({ error }),
    )
    return () => {
      closing.abort()
      sizes.disconnect()
      terminal.dispose()
    }
  }, [])
  useLayoutEffect(() => {
    terminal.options.screenReaderMode = isRead
  }, [isRead])
  return (
    <>
      <Failure error={end?.error} />
      <div class="card pane screen">
        <div ref={element} />
      </div>
      <small role="status">{end ? words.ended : words.wayOut}</small>
    </>
  )
}

/** The shell starts only on a button press, because following a link must not run anything. */
export function PodTerminal(subject: Subject) {
  const list = usePodsOf(subject)
  const options = list.pods
    .filter(({ metadata }) => !metadata.deletionTimestamp)
    .flatMap((pod) =>
      containerStatusesOf(pod).flatMap(({ name, state }) => (state?.running ? `${pod.metadata.name}/${name}` : [])),
    )
  const [wanted, choose] = useState('')
  const [isRead, setRead] = useState(false)
  const [started, setStarted] = useState<{ path: string; count: number }>()
  const chosen = options.includes(wanted) ? wanted : options[0]
  const start = () => {
    const [name, container = ''] = chosen!.split('/')
    const query = new URLSearchParams({ container, stdin: 'true', stdout: 'true', tty: 'true' })
    for (const word of shell) query.append('command', word)
    const path = `${pathOf(pods, { namespace: subject.object.metadata.namespace, name })}/exec?${query}`
    choose(chosen!)
    setStarted({ path, count: (started?.count ?? 0) + 1 })
  }
  return (
    <>
      <Failure error={list.error} />
      {chosen ? (
        <div class="row">
          <Choice label={texts.common.container} options={options} value={chosen} set={choose} />
          <Button look="primary" act={start}>
            {words.start}
          </Button>
          <Check label={words.screenReader} value={isRead} set={setRead} />
        </div>
      ) : (
        <Empty isLoading={list.isLoading}>{texts.object.noneRuns}</Empty>
      )}
      {started && <Screen key={started.count} path={started.path} isRead={isRead} />}
    </>
  )
}
