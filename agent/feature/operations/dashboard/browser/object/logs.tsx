import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import type { Pod } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { type LogLine, maxLogLines } from '../../model/log-buffer.ts'
import { pathOf, pods } from '../cluster/kinds.ts'
import { containerStatusesOf, type Subject, usePodsOf } from '../cluster/subject.ts'
import { clockText, numberText } from '../text/format.ts'
import { texts } from '../text/texts.ts'
import { Button, Check, Choice, Search } from '../widget/controls.tsx'
import { Empty, Failure } from '../widget/layout.tsx'
import { type LogSource, tailLines, useLogFeed } from './log-feed.ts'

const words = texts.logs
const maxSources = 50
/** The number of lines that are rendered at a time. A search covers all buffered lines. */
const pageLines = 300

function sourcesOf(pod: Pod, previous: boolean, withNamespace: boolean): LogSource[] {
  const statuses = containerStatusesOf(pod)
  const { namespace, name: podName } = pod.metadata!
  return statuses
    .filter(({ state, lastState }) => lastState?.terminated || (!previous && !state?.waiting))
    .map(({ name = '', state, containerID }) => ({
      name: [withNamespace && namespace, podName, statuses.length > 1 && name].filter(Boolean).join('/'),
      path: pathOf(pods, pod.metadata),
      container: name,
      isRunning: state?.running !== undefined,
      run: `${containerID} ${state?.running?.startedAt}`,
    }))
}

const hueOf = (name: string) => [...name].reduce((hue, sign) => (hue * 31 + sign.charCodeAt(0) * 47) % 359, 0)

function Line({ line, sought }: { line: LogLine; sought: string }) {
  return useMemo(() => {
    const { time, source, text } = line
    const from = sought === '' ? 0 : text.toLowerCase().indexOf(sought)
    const to = from + sought.length
    return (
      <div>
        <span class="muted">{clockText(time)}</span> <b style={{ '--hue': hueOf(source) }}>{source}</b>{' '}
        {text.slice(0, from)}
        {to > from && <mark>{text.slice(from, to)}</mark>}
        {text.slice(to)}
      </div>
    )
  }, [line, sought])
}

function download(name: string, lines: LogLine[]): void {
  const parts = lines.map(({ time, source, text }) => `${time} ${source} ${text}\n`)
  const href = URL.createObjectURL(new Blob(parts, { type: 'text/plain' }))
  Object.assign(document.createElement('a'), { href, download: `${name}.log` }).click()
  URL.revokeObjectURL(href)
}

export function Logs(subject: Subject) {
  const list = usePodsOf(subject)
  const [container, setContainer] = useState('')
  const [previous, setPrevious] = useState(false)
  const [typed, setTyped] = useState('')
  /** Freezes the displayed lines while the user reads. */
  const [held, hold] = useState<{ lines: LogLine[]; count: number }>()
  const all = list.pods.flatMap((pod) => sourcesOf(pod, previous, subject.kind.id === 'nodes'))
  const sources = all.filter((source) => container === '' || source.container === container)
  const feed = useLogFeed(sources.slice(0, maxSources), previous, container)
  const { lines, count } = held ?? { lines: feed.lines, count: pageLines }
  const sought = typed.toLowerCase()
  const found = sought ? lines.filter(({ text }) => text.toLowerCase().includes(sought)) : lines
  const pane = useRef<HTMLElement>(null)
  useLayoutEffect(() => hold(undefined), [container, previous])
  useLayoutEffect(() => {
    if (!held) pane.current!.scrollTop = pane.current!.scrollHeight
  })
  const setFollowing = (follows: boolean) => hold(follows ? undefined : { lines, count })
  const onScroll = () => {
    const { scrollHeight, scrollTop, clientHeight } = pane.current!
    if (!held && scrollHeight - scrollTop - clientHeight > 30) setFollowing(false)
  }
  const options = [...new Set(all.map((source) => source.container))]
  return (
    <>
      <div class="row">
        <Search label={words.search} value={typed} set={setTyped} />
        <Choice label={texts.common.container} all={words.all} options={options} value={container} set={setContainer} />
        <Check label={words.follow} value={!held} set={setFollowing} />
        <Check label={words.previous} value={previous} set={setPrevious} />
        <span class="last">
          <Button act={() => download(subject.object.metadata.name!, found)}>{words.download}</Button>
        </span>
      </div>
      <Failure error={list.error ?? feed.failure} />
      {sources.length > maxSources && <p class="note warn">{words.tooMany(maxSources, sources.length)}</p>}
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: keyboards have to scroll it */}
      <section class="card pane log" ref={pane} tabIndex={0} aria-label={texts.tabs.logs} onScroll={onScroll}>
        {found.length > count && <Button act={() => hold({ lines, count: count + pageLines })}>{words.earlier}</Button>}
        {found.slice(-count).map((line) => (
          <Line key={line.id} line={line} sought={sought} />
        ))}
        {found.length === 0 && <Empty isLoading={list.isLoading}>{sought ? texts.common.noMatch : words.none}</Empty>}
      </section>
      <small>{words.count(numberText(found.length), numberText(tailLines), numberText(maxLogLines))}</small>
    </>
  )
}
