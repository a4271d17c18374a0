import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import {
  Button,
  Card,
  Empty,
  Failure,
  Heading,
  momentText,
  Notes,
  RefreshButton,
  type Subject,
  useAdmin,
} from '../../dashboard/browser/view-api.ts'
import {
  type AvailabilityReport,
  hasSeveralSites,
  lengthText,
  outagesOf,
  type Period,
  percentText,
  type SubjectAvailability,
  subjectText,
} from '../shared/report.ts'

const rowsAtFirst = 15

/** From the start of the oldest record until now. Even the shortest outage gets a visible mark. */
function Timeline({ subject, fromMs, toMs }: { subject: SubjectAvailability; fromMs: number; toMs: number }) {
  const percentAt = (ms: number): number => (100 * (ms - fromMs)) / (toMs - fromMs)
  const mark = (look: string, label: string, { since, until, seconds }: Period) => (
    <span
      class={look}
      title={`${momentText(since)}: ${label} for ${lengthText(seconds)}`}
      style={{
        left: `min(${percentAt(Date.parse(since))}%, 100% - 3px)`,
        right: `${100 - percentAt(until ? Date.parse(until) : toMs)}%`,
      }}
    />
  )
  const { since, outages, outageCount, unknown, idle } = subject
  // The list has only the newest outages, so nothing is drawn before them.
  const drawnSince = outages.length < outageCount ? outages.at(-1)!.since : since
  return (
    <div class="availability-line" aria-hidden="true">
      <span class="good" style={{ left: `${percentAt(Date.parse(drawnSince))}%`, right: 0 }} />
      {idle.map((period) => mark('availability-idle', 'not meant to run', period))}
      {unknown.map((period) => mark('quiet', 'unknown', period))}
      {outages.map((period) => mark('bad', 'down', period))}
    </div>
  )
}

function Rows<Item>({ items, row }: { items: Item[]; row(item: Item): ComponentChildren }) {
  const [count, setCount] = useState(rowsAtFirst)
  return (
    <ul class="list availability-list">
      {items.slice(0, count).map(row)}
      {items.length > count && (
        <li>
          <Button act={() => setCount(count + 100)}>Show more of {items.length}</Button>
        </li>
      )}
    </ul>
  )
}

function detailsOf({ outageCount, downSeconds, unknownSeconds }: SubjectAvailability): string {
  const outages = `${outageCount} ${outageCount === 1 ? 'outage' : 'outages'}, ${lengthText(downSeconds)} down`
  return (
    (outageCount > 0 ? outages : 'no outage') + (unknownSeconds > 0 ? `, ${lengthText(unknownSeconds)} unknown` : '')
  )
}

function Report({ namespace, isShown }: { namespace: string; isShown?(subject: SubjectAvailability): boolean }) {
  const { value, error, isLoading } = useAdmin<AvailabilityReport>('availability', namespace ? { namespace } : {}, {
    namespace,
  })
  if (error) return <Failure error={error} />
  if (!value) return <Empty isLoading={isLoading}>Choose a namespace.</Empty>
  const subjects = value.subjects.filter(isShown ?? (() => true))
  const [outages, showsSite] = [outagesOf(subjects), hasSeveralSites(subjects)]
  const [since = value.since] = subjects.map((one) => one.since).sort()
  return (
    <>
      <Notes lines={value.notes} />
      {subjects.length === 0 ? (
        <Empty>Nothing was recorded in the last 30 days.</Empty>
      ) : (
        <Card title={`Share of the time served, since ${momentText(since)}`}>
          <Rows
            items={subjects}
            row={(subject) => (
              <li>
                <span>{subjectText(subject, showsSite)}</span>
                <span>
                  <span class="muted">{detailsOf(subject)}</span> <strong>{percentText(subject.availability)}</strong>
                </span>
                <Timeline subject={subject} fromMs={Date.parse(since)} toMs={Date.parse(value.until)} />
              </li>
            )}
          />
        </Card>
      )}
      {outages.length > 0 && (
        <Card title="Outages">
          <Rows
            items={outages}
            row={({ subject, since, until, seconds, cause }) => (
              <li>
                <span>
                  {subjectText(subject, showsSite)}: {cause}
                </span>
                <span>
                  <span class="muted">{momentText(since)}</span>{' '}
                  <strong>{lengthText(seconds) + (until ? '' : ' so far')}</strong>
                </span>
              </li>
            )}
          />
        </Card>
      )}
    </>
  )
}

export function AvailabilityPage({ namespace }: { namespace: string }) {
  return (
    <>
      <Heading title="Availability" above="Last 30 days. Unknown time does not count as available.">
        <RefreshButton />
      </Heading>
      <Report namespace={namespace} />
    </>
  )
}

export function ObjectAvailability({ kind: { kind }, object: { metadata } }: Subject) {
  return <Report namespace={metadata.namespace!} isShown={(one) => one.kind === kind && one.name === metadata.name} />
}
