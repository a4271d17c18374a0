import { useState } from 'preact/hooks'
import { isPartOfFailover } from '../../../cluster-health/shared/failovers.ts'
import { brokenOf, type ClusterHealth, type Incident } from '../../../cluster-health/shared/health.ts'
import { byUrgency } from '../../../cluster-health/shared/rank.ts'
import type { MeshWarning } from '../../model/protocol.ts'
import { rolloutTones, type Tone } from '../../model/workload.ts'
import { useAdmin } from '../cluster/admin.ts'
import { useMesh } from '../cluster/mesh.ts'
import { useServers } from '../cluster/servers.ts'
import { disconnection } from '../cluster/streams.ts'
import { useWorkloads } from '../cluster/workloads.ts'
import { useLive } from '../state/live.ts'
import { chosenNamespace, linkTo } from '../state/route.ts'
import { numberText } from '../text/format.ts'
import { texts } from '../text/texts.ts'
import { Button } from '../widget/controls.tsx'
import { Events } from '../widget/events.tsx'
import { Icon } from '../widget/icon.tsx'
import { IncidentItem, IncidentList, incidentTexts, incidentTone, useHealth } from '../widget/incidents.tsx'
import { Meter } from '../widget/indicators.tsx'
import { Card, Failure, Heading } from '../widget/layout.tsx'
import { Losses } from '../widget/losses.tsx'
import { caveatOf, Risks } from '../widget/risks.tsx'
import { ServerList } from './node-table.tsx'
import { isHealthy, unhealthyKey } from './site-contents.ts'
import { SiteWorkloads } from './workloads.tsx'

const words = { ...texts.overview, ...incidentTexts }
const problemsAtFirst = 6

function Tile<Item>({
  title,
  link,
  of,
  isWell,
}: {
  title: string
  link: string
  of: Item[]
  isWell(item: Item): boolean
}) {
  const well = of.filter(isWell).length
  return (
    <a class="card tile" href={link}>
      <span class="muted">{title}</span>
      <Meter share={well / Math.max(1, of.length)} tone={well === of.length ? 'good' : 'warn'}>
        <b>{numberText(well)}</b> <span class="muted">/ {numberText(of.length)}</span>
      </Meter>
    </a>
  )
}

/** For a user who may see warnings, but may not call health. */
function asIncident({
  key,
  text,
  code = '',
  subject = '',
  remedy = '',
  nodes,
  severity,
  acknowledged,
}: MeshWarning): Incident {
  const lists = { nodes, sites: [], consequences: [], details: [] }
  return { id: key, kind: 'other', state: 'open', title: text, code, subject, remedy, severity, acknowledged, ...lists }
}

function PastIncidents({ version }: { version: unknown }) {
  const [count, setCount] = useState(3)
  const { value = [] } = useAdmin<Incident[]>('health-past', {}, { version })
  return value.length === 0 ? null : (
    <Card title={words.past}>
      <IncidentList incidents={value.slice(0, count)} />
      {value.length > count && (
        <ul class="list">
          <li>
            <Button act={() => setCount(count + 50)}>{texts.common.more(value.length - count)}</Button>
          </li>
        </ul>
      )}
    </Card>
  )
}

/** `doubt`: why "all is well" cannot be said even without a problem. */
function Verdict({
  problems,
  doubt,
  notes,
  health,
}: {
  problems: Incident[]
  doubt?: string
  notes: string[]
  health?: ClusterHealth
}) {
  const [count, setCount] = useState(problemsAtFirst)
  const pending = problems.map(incidentTone).filter((tone) => tone !== 'quiet')
  const caveat = caveatOf(health)
  const tone: Tone = pending[0] ?? (doubt ? 'quiet' : (caveat?.tone ?? 'good'))
  return (
    <Card>
      <div class={`verdict ${tone}`} role="status">
        <Icon name={pending.length > 0 ? 'alert' : doubt ? 'waiting' : caveat ? 'alert' : 'well'} />
        <div>
          <h2>{pending.length > 0 ? words.needsYou(pending.length) : (doubt ?? caveat?.text ?? words.allWell)}</h2>
          {notes.map((note) => (
            <p key={note}>{note}</p>
          ))}
        </div>
      </div>
      <ul class="list">
        {problems.slice(0, count).map((one) => (
          <IncidentItem key={one.id} incident={one} />
        ))}
        {problems.length > count && (
          <li>
            <Button act={() => setCount(count + 50)}>{texts.common.more(problems.length - count)}</Button>
          </li>
        )}
      </ul>
    </Card>
  )
}

export function Overview() {
  const namespace = useLive(chosenNamespace)
  const isCutOff = useLive(disconnection) !== ''
  const mesh = useMesh()
  const nodeList = useServers()
  const { workloads, podList, isLoading, error } = useWorkloads(namespace)
  const members = mesh.view?.nodes ?? []
  const notReady = workloads.filter((one) => !isHealthy(one))
  const health = useHealth(
    nodeList.servers.map(({ state }) => state).join() + unhealthyKey(workloads),
    mesh.error ? namespace : undefined,
  )
  const warnings = health.isLoading ? [] : (mesh.view?.warnings ?? [])
  const problems = health.value
    ? brokenOf(health.value).filter((one) => !isPartOfFailover(one, health.value!))
    : warnings.map(asIncident)
  problems.sort(byUrgency)
  const isLooking =
    isLoading || podList.isLoading || nodeList.isLoading || health.isLoading || !(mesh.view ?? mesh.error)
  const unknown = health.value?.unknown ?? (health.error ? [health.error.message] : [])
  const reservation = notReady.length === 0 ? undefined : health.value ? words.noIncident : words.someNotReady
  const doubt = isCutOff || error || unknown.length > 0 ? words.unknown : isLooking ? words.looking : reservation
  const voters = members.filter(({ role }) => role !== 'learner')
  return (
    <>
      <Heading title={texts.views.overview} />
      <Verdict
        {...{ problems, doubt }}
        health={health.value}
        notes={[words.scope(namespace, !mesh.error), ...unknown.map(words.notKnown)]}
      />
      <Failure error={error} />
      {notReady.length > 0 && <SiteWorkloads title={words.notReady} workloads={notReady} />}
      <Losses losses={health.value?.losses} />
      <Risks risks={health.value?.risks} />
      <div class="tiles">
        {!mesh.error && (
          <Tile title={words.nodes} link={linkTo('servers')} of={members} isWell={(node) => node.answers} />
        )}
        {!mesh.error && (
          <Tile title={words.voters} link={linkTo('servers')} of={voters} isWell={(node) => node.answers} />
        )}
        <Tile
          title={words.workloads}
          link={linkTo('workloads')}
          of={workloads}
          isWell={({ rollout }) => !['bad', 'warn'].includes(rolloutTones[rollout.state])}
        />
        <Tile
          title={words.pods}
          link={linkTo('list', 'pods')}
          of={podList.rows.filter(({ cells }) => cells.Status !== 'Completed')}
          isWell={({ cells }) => cells.Status === 'Running'}
        />
      </div>
      {!nodeList.error && <ServerList {...nodeList} />}
      <PastIncidents version={health.value} />
      <Card title={words.warnings}>
        <Events of={{ namespace, fieldSelector: 'type=Warning' }} count={6} withObject />
      </Card>
    </>
  )
}
