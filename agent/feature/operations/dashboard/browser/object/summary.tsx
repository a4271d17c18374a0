import { useState } from 'preact/hooks'
import { readableAnnotations } from '../../model/annotations.ts'
import { type Condition, conditionsOf, requestsOf, rolloutOf, sumOf, type Tone } from '../../model/workload.ts'
import { fieldIs, useCollection } from '../cluster/collection.ts'
import { isAmong, nodes, pods, rollingKinds } from '../cluster/kinds.ts'
import { isRunning, podSelectionOf, type Subject, usePodsOf } from '../cluster/subject.ts'
import { useUsage } from '../cluster/usage.ts'
import { linkToObject } from '../state/route.ts'
import { texts } from '../text/texts.ts'
import { Button } from '../widget/controls.tsx'
import { Events, Reference } from '../widget/events.tsx'
import { Age, Badge, Progress, RolloutBadge, Use } from '../widget/indicators.tsx'
import { Card, type Fact, Facts } from '../widget/layout.tsx'
import { cellOf } from '../widget/server-table.tsx'
import { Children } from './children.tsx'
import { Containers } from './containers.tsx'

const words = texts.object
const { common } = texts

/** The most useful facts are the columns that the server prints for this kind. */
function useServerFacts({ kind, object }: Subject): Fact[] {
  const { namespace, name } = object.metadata
  const [row] = useCollection(kind, { namespace, fieldSelector: fieldIs('metadata.name', name), asTable: true }).rows
  if (!row) return []
  const shownElsewhere = [
    'Name',
    'Containers',
    'Images',
    ...(isAmong(rollingKinds, kind) ? ['Ready', 'Up-to-date'] : []),
  ]
  return Object.entries(row.cells)
    .filter(([column]) => !shownElsewhere.includes(column))
    .map(([column, text]): Fact => {
      if (column === 'Node') return [column, text && <a href={linkToObject(nodes.id, { name: text })}>{text}</a>]
      const { value, show = value } = cellOf(kind, column)
      return [column, show ? show(row) : text]
    })
}

function Essentials(subject: Subject) {
  const { namespace, labels = {}, ownerReferences, deletionTimestamp, finalizers } = subject.object.metadata
  const noted = Object.entries(readableAnnotations(subject.object.metadata))
  const facts: Fact[] = [
    [words.deleting, deletionTimestamp && words.waitsFor(finalizers ?? [])],
    ...useServerFacts(subject),
    [words.owner, ownerReferences?.map((owner) => <Reference key={owner.uid} to={{ ...owner, namespace }} />)],
    [
      words.labels,
      Object.entries(labels).map(([key, value]) => <code key={key} class="chip">{`${key}=${value}`}</code>),
    ],
  ]
  return (
    <Card title={words.essentials}>
      <Facts facts={facts} />
      {noted.length > 0 && (
        <details>
          <summary>{words.annotations(noted.length)}</summary>
          <Facts facts={noted} />
        </details>
      )}
    </Card>
  )
}

/** The rollout and the resource usage: against capacity for a node, and against requests for pods. */
function Gauges(subject: Subject) {
  const { kind, object } = subject
  const isNode = kind.id === nodes.id
  const usage = useUsage(isNode ? nodes : pods, isNode ? {} : podSelectionOf(subject))
  const running = usePodsOf(subject).pods.filter(isRunning)
  const requested = sumOf(running.map(({ spec }) => requestsOf(spec)))
  const used = isNode ? usage.get(`/${object.metadata.name}`) : usage.size > 0 ? sumOf([...usage.values()]) : undefined
  const of = isNode ? sumOf([object.status?.capacity ?? {}]) : requested
  const allocatable = sumOf([object.status?.allocatable ?? {}])
  const gauges: Fact[] = []
  if (isAmong(rollingKinds, kind)) {
    const rollout = rolloutOf(object)
    gauges.push([common.state, <RolloutBadge key="state" {...rollout} />])
    for (const name of ['ready', 'updated'] as const) {
      gauges.push([common[name], <Progress key={name} count={rollout[name]} rollout={rollout} />])
    }
  }
  for (const name of ['cpu', 'memory'] as const) {
    gauges.push([
      (isNode ? words.used : words.usedOfRequested)(common[name]),
      <Use key={name} {...{ name, used, of }} />,
    ])
    if (isNode)
      gauges.push([words.requested(common[name]), <Use key={name} name={name} used={requested} of={allocatable} />])
  }
  return (
    <div class="tiles">
      {gauges.map(([title, gauge]) => (
        <div key={title} class="card tile">
          <small>{title}</small>
          {gauge}
        </div>
      ))}
    </div>
  )
}

function conditionTone({ type, status }: Condition): Tone {
  const isTrouble = /Pressure|Unavailable|Fail|Degraded|Disruption|Stalled/.test(type)
  return status === (isTrouble ? 'False' : 'True') ? 'good' : 'warn'
}

function Conditions({ object }: Subject) {
  const conditions = conditionsOf(object)
  return conditions.length === 0 ? null : (
    <Card title={words.conditions}>
      <ul class="list">
        {conditions.map((condition) => (
          <li key={condition.type}>
            <div class="row">
              <Badge tone={conditionTone(condition)}>{`${condition.type}: ${condition.status}`}</Badge>
              <span class="muted last">
                <Age time={condition.lastTransitionTime} />
              </span>
            </div>
            {condition.message && <p>{String(condition.message)}</p>}
          </li>
        ))}
      </ul>
    </Card>
  )
}

const fromBase64 = (text: string) => new TextDecoder().decode(Uint8Array.from(atob(text), (sign) => sign.charCodeAt(0)))

function Data({ kind, object }: Subject) {
  const [isRevealed, reveal] = useState(false)
  const isSecret = kind.id === 'secrets'
  const shown = (value: string) => (isSecret ? (isRevealed ? fromBase64(value) : '••••••••') : value)
  return (
    <Card title={words.data}>
      <div class="stack">
        {Object.entries(object.data ?? {}).map(([key, value]) => (
          <div key={key}>
            <h3>{key}</h3>
            <pre class="code">{shown(value)}</pre>
          </div>
        ))}
        {isSecret && <Button act={() => reveal(!isRevealed)}>{isRevealed ? words.hide : words.reveal}</Button>}
      </div>
    </Card>
  )
}

export function Summary(subject: Subject) {
  const { kind, object } = subject
  const { namespace, name } = object.metadata
  const fieldSelector = `${fieldIs('involvedObject.kind', kind.kind)},${fieldIs('involvedObject.name', name)}`
  return (
    <>
      {podSelectionOf(subject) && <Gauges {...subject} />}
      <div class="halves">
        <Essentials {...subject} />
        <Containers {...subject} />
        {['secrets', 'configmaps'].includes(kind.id) && <Data {...subject} />}
      </div>
      <Children {...subject} />
      <div class="halves">
        <Conditions {...subject} />
        <Card title={texts.oftenUsed.events}>
          <Events of={{ namespace, fieldSelector }} count={20} />
        </Card>
      </div>
    </>
  )
}
