import type { Event } from '../../../../../../api/schema/generated/types/core-v1.ts'
import { type Selection, useCollection } from '../cluster/collection.ts'
import { events, kindNamed, servedKinds } from '../cluster/kinds.ts'
import { useLive } from '../state/live.ts'
import { linkToObject } from '../state/route.ts'
import { matcher } from '../text/format.ts'
import { texts } from '../text/texts.ts'
import { Age, Badge } from './indicators.tsx'
import { Empty, Failure } from './layout.tsx'

const lastSeen = (event: Event) =>
  event.series?.lastObservedTime ?? event.lastTimestamp ?? event.eventTime ?? event.metadata?.creationTimestamp ?? ''

export function Reference({ to }: { to: { apiVersion?: string; kind?: string; namespace?: string; name?: string } }) {
  const kind = kindNamed(useLive(servedKinds), to)
  const text = `${to.kind} ${to.name}`
  return kind ? <a href={linkToObject(kind.id, to)}>{text}</a> : <span>{text}</span>
}

interface EventsProps {
  of: Selection
  count: number
  withObject?: boolean
  filter?: string
}

/** The newest `count` of them. */
export function Events({ of, count, withObject, filter = '' }: EventsProps) {
  const { rows, isLoading, error } = useCollection(events, of)
  if (error) return <Failure error={error} />
  if (rows.length === 0) return <Empty isLoading={isLoading}>{texts.object.noEvents}</Empty>
  const fits = matcher(filter)
  const all = rows
    .map(({ object }) => object as unknown as Event)
    .filter(({ type, reason, involvedObject, message }) => fits(`${type} ${reason} ${involvedObject?.name} ${message}`))
    .sort((a, b) => (lastSeen(a) > lastSeen(b) ? -1 : 1))
  return (
    <ul class="list">
      {all.slice(0, count).map((event) => (
        <li key={event.metadata?.uid}>
          <div class="row">
            <Badge tone={event.type === 'Warning' ? 'warn' : 'quiet'}>{event.reason}</Badge>
            {withObject && <Reference to={event.involvedObject ?? {}} />}
            <span class="muted last">
              {(event.count ?? 1) > 1 && `${event.count}× · `}
              <Age time={lastSeen(event)} />
            </span>
          </div>
          <p>{event.message}</p>
        </li>
      ))}
      {all.length > count && <li class="muted">{texts.common.more(all.length - count)}</li>}
    </ul>
  )
}
