import { useMemo, useState } from 'preact/hooks'
import { rolloutTones, type Tone } from '../../model/workload.ts'
import { useCollection } from '../cluster/collection.ts'
import { nodes } from '../cluster/kinds.ts'
import { useMesh } from '../cluster/mesh.ts'
import { disconnection } from '../cluster/streams.ts'
import { useWorkloads } from '../cluster/workloads.ts'
import { useLive } from '../state/live.ts'
import { chosenNamespace, linkTo } from '../state/route.ts'
import { numberText } from '../text/format.ts'
import { texts } from '../text/texts.ts'
import { Button } from '../widget/controls.tsx'
import { Events } from '../widget/events.tsx'
import { Icon } from '../widget/icon.tsx'
import { Meter } from '../widget/indicators.tsx'
import { Card, Failure, Heading } from '../widget/layout.tsx'
import { NodeTable } from './node-table.tsx'
import { nodeProblems, type Problem, warningProblems, workloadProblems } from './problems.ts'

const words = texts.overview
const problemsAtFirst = 6
const toneOrder = ['bad', 'warn', 'quiet']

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

/** `doubt`: why "all is well" cannot be said even without a problem. */
function Verdict({ problems, doubt, scope }: { problems: Problem[]; doubt?: string; scope: string }) {
  const [count, setCount] = useState(problemsAtFirst)
  const pending = problems.filter(({ tone }) => tone !== 'quiet')
  const tone: Tone = pending[0]?.tone ?? (doubt ? 'quiet' : 'good')
  return (
    <Card>
      <div class={`verdict ${tone}`} role="status">
        <Icon name={pending.length > 0 ? 'alert' : doubt ? 'waiting' : 'well'} />
        <div>
          <h2>{pending.length > 0 ? words.needsYou(pending.length) : (doubt ?? words.allWell)}</h2>
          <p>{scope}</p>
        </div>
      </div>
      <ul class="list">
        {problems.slice(0, count).map(({ tone, what, advice, link, details }) => (
          <li key={`${what} ${details}`} class={`problem ${tone}`}>
            <a href={link}>{what}</a>
            {advice && <p class="muted">{advice}</p>}
            {details && <p class="muted">{details}</p>}
          </li>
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
  const nodeList = useCollection(nodes, {})
  const { workloads, podList, isLoading, error } = useWorkloads(namespace)
  const members = mesh.view?.nodes ?? []
  const ofWorkloads = useMemo(() => (isLoading ? [] : workloadProblems(workloads, podList.rows)), [workloads])
  const problems = [
    ...warningProblems(mesh.view?.warnings ?? [], ofWorkloads),
    ...nodeProblems(members, nodeList.rows),
    ...ofWorkloads,
  ]
  problems.sort((a, b) => toneOrder.indexOf(a.tone) - toneOrder.indexOf(b.tone))
  const isLooking = isLoading || podList.isLoading || nodeList.isLoading || !(mesh.view ?? mesh.error)
  const doubt = isCutOff || error ? words.unknown : isLooking ? words.looking : undefined
  const voters = members.filter(({ role }) => role !== 'learner')
  return (
    <>
      <Heading title={texts.views.overview} />
      <Verdict {...{ problems, doubt }} scope={words.scope(namespace, !mesh.error)} />
      <Failure error={error} />
      <div class="tiles">
        {!mesh.error && <Tile title={words.nodes} link={linkTo('mesh')} of={members} isWell={(node) => node.answers} />}
        {!mesh.error && <Tile title={words.voters} link={linkTo('mesh')} of={voters} isWell={(node) => node.answers} />}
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
      {!nodeList.error && <NodeTable />}
      <Card title={words.warnings}>
        <Events of={{ namespace, fieldSelector: 'type=Warning' }} count={6} withObject />
      </Card>
    </>
  )
}
