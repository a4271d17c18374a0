import { useLayoutEffect, useRef, useState } from 'preact/hooks'
import {
  Button,
  Check,
  Empty,
  Failure,
  momentText,
  Notes,
  Search,
  type Subject,
  useAllowed,
} from '../../dashboard/browser/view-api.ts'
import { type LogLine, sourceText, timeText } from '../shared/results.ts'
import { type SearchRequest, useSearch } from './use-search.ts'

const hueOf = (name: string): number => [...name].reduce((hue, sign) => (hue * 31 + sign.charCodeAt(0) * 47) % 359, 0)
const timeUsOf = (local: string): number | undefined => (local === '' ? undefined : Date.parse(local) * 1000)
// biome-ignore lint/suspicious/noControlCharactersInRegex: a terminal's colours
const colours = /\u001b\[[\d;]*m/g

function Line({ line, sought }: { line: LogLine; sought: string }) {
  const text = line.text.replace(colours, '')
  const from = text.toLowerCase().indexOf(sought.toLowerCase())
  const [start, end] = from < 0 ? [0, 0] : [from, from + sought.length]
  return (
    <div>
      <span class="muted">{momentText(timeText(line.timeUs))}</span>{' '}
      <b style={{ '--hue': hueOf(line.pod) }}>{sourceText(line)}</b> {text.slice(0, start)}
      {end > start && <mark>{text.slice(start, end)}</mark>}
      {text.slice(end)}
    </div>
  )
}

function Time({ label, value, set }: { label: string; value: string; set(value: string): void }) {
  return (
    <label class="row">
      {label}
      <input type="datetime-local" value={value} onInput={(event) => set(event.currentTarget.value)} />
    </label>
  )
}

function Results({ target }: { target: SearchRequest }) {
  const [request, setRequest] = useState(target)
  const [text, setText] = useState('')
  const [since, setSince] = useState('')
  const [until, setUntil] = useState('')
  const { lines, notices, earlierUntilUs, isLoading, error } = useSearch(request)
  const search = (follow: boolean): void => {
    if (follow) setUntil('')
    setRequest({ ...target, text, sinceUs: timeUsOf(since), untilUs: follow ? undefined : timeUsOf(until), follow })
  }
  const onSubmit = (event: Event): void => {
    event.preventDefault()
    search(request.follow === true && until === '')
  }
  const pane = useRef<HTMLElement>(null)
  const isAtEnd = useRef(true)
  useLayoutEffect(() => {
    isAtEnd.current ||= isLoading
    if (isAtEnd.current) pane.current!.scrollTop = pane.current!.scrollHeight
  }, [lines])
  const onScroll = (): void => {
    const { scrollHeight, scrollTop, clientHeight } = pane.current!
    isAtEnd.current = scrollHeight - scrollTop - clientHeight < 30
  }
  return (
    <>
      <form class="row" onSubmit={onSubmit}>
        <Search label="Text to find" value={text} set={setText} />
        <Time label="From" value={since} set={setSince} />
        <Time label="To" value={until} set={setUntil} />
        <Button look="primary">Search</Button>
        <Check label="Follow" value={request.follow === true && !error} set={search} />
      </form>
      <Failure error={error} />
      <Notes lines={notices.map((notice) => notice.text)} />
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: keyboards have to scroll it */}
      <section class="card pane log" ref={pane} tabIndex={0} aria-label="Log search" onScroll={onScroll}>
        {earlierUntilUs !== undefined && (
          <Button act={() => setRequest({ ...request, untilUs: earlierUntilUs, follow: false })}>
            Show earlier lines
          </Button>
        )}
        {lines.map((line) => (
          <Line key={line.id} line={line} sought={request.text ?? ''} />
        ))}
        {lines.length === 0 && !error && <Empty isLoading={isLoading}>No line was found.</Empty>}
      </section>
      <small>
        {earlierUntilUs === undefined ? 'Lines' : 'There are earlier lines. Shown'}: {lines.length}. The search includes
        pods that were deleted in the last seven days.
      </small>
    </>
  )
}

export function LogSearch({ kind, object }: Subject) {
  const { name = '', namespace = name } = object.metadata
  const workload = kind.id === 'namespaces' ? undefined : `${kind.kind}/${name}`
  const isAllowed = useAllowed({ verb: 'get', resource: 'pods', subresource: 'log', namespace })
  if (!isAllowed)
    return <Empty isLoading={isAllowed === undefined}>You need the permission "get" on pods/log in {namespace}.</Empty>
  return <Results key={`${namespace} ${workload}`} target={{ namespace, workload }} />
}
