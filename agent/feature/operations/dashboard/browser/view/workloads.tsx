import { useMemo, useState } from 'preact/hooks'
import { type Amounts, podSpecOf, requestsOf, sumOf } from '../../model/workload.ts'
import { pods } from '../cluster/kinds.ts'
import { useUsage } from '../cluster/usage.ts'
import { restartsOf, useWorkloads, type Workload } from '../cluster/workloads.ts'
import { useLive } from '../state/live.ts'
import { chosenNamespace, linkToObject } from '../state/route.ts'
import { matcher } from '../text/format.ts'
import { texts } from '../text/texts.ts'
import { Search } from '../widget/controls.tsx'
import { Progress, RolloutBadge, Use } from '../widget/indicators.tsx'
import { Card, Failure, Heading } from '../widget/layout.tsx'
import { type Column, Table } from '../widget/table.tsx'
import { Placement } from './placement.tsx'

const { common } = texts

function summed(workload: Workload, usage: Map<string, Amounts>) {
  const spec = podSpecOf(workload.object)
  const placed = workload.pods.filter(({ cells }) => cells.Node && cells.Status !== 'Completed')
  const measured = placed.flatMap(({ key }) => usage.get(key) ?? [])
  const onNodes = [...Map.groupBy(placed, ({ cells }) => cells.Node)]
  return {
    ...workload,
    used: measured.length > 0 ? sumOf(measured) : undefined,
    requested: sumOf(Array(placed.length).fill(requestsOf(spec))),
    restarts: workload.pods.reduce((sum, pod) => sum + restartsOf(pod), 0),
    images: spec?.containers?.map(({ image = '' }) => image.split('/').at(-1)).join(', ') ?? '',
    nodes: onNodes.map(([node, own]) => (own.length > 1 ? `${node} ×${own.length}` : node)).sort(),
  }
}

type Line = ReturnType<typeof summed>

const usedColumn = (name: keyof Amounts): Column<Line> => ({
  title: common[name],
  width: 17,
  isMinor: true,
  value: ({ used }) => used?.[name] ?? 0,
  show: ({ used, requested }) => <Use name={name} used={used} of={requested} />,
})

const stateColumns: Column<Line>[] = [
  {
    title: common.name,
    width: 22,
    value: ({ object, key }) => `${object.metadata.name} ${key}`,
    show: ({ object: { kind, metadata } }) => (
      <>
        {metadata.name} <small>{`${kind} · ${metadata.namespace}`}</small>
      </>
    ),
  },
  {
    title: common.state,
    width: 16,
    value: ({ rollout }) => texts.rollout[rollout.state],
    show: ({ rollout }) => <RolloutBadge {...rollout} />,
  },
  {
    title: common.ready,
    width: 11,
    value: ({ rollout }) => rollout.ready,
    show: ({ rollout }) => <Progress count={rollout.ready} rollout={rollout} />,
  },
  { title: common.restarts, width: 10, isMinor: true, value: ({ restarts }) => restarts },
  { title: texts.workloads.where, width: 17, isMinor: true, value: ({ nodes }) => nodes.join(', ') },
  { title: texts.workloads.images, width: 17, isMinor: true, value: ({ images }) => images },
]
const columns = [...stateColumns, usedColumn('cpu'), usedColumn('memory')]

const link = ({ kind, object }: Line): string => linkToObject(kind.id, object.metadata)

export function SiteWorkloads({ workloads, title }: { workloads: Workload[]; title?: string }) {
  const namespace = useLive(chosenNamespace)
  const { podList, isLoading, error } = useWorkloads(namespace)
  const items = workloads.map((workload) => summed(workload, new Map()))
  return (
    <Card title={title ?? texts.sites.workloads(namespace)}>
      {error ? (
        <Failure error={error} />
      ) : (
        <Table
          label={texts.views.workloads}
          empty={texts.sites.noWorkloads}
          isLoading={isLoading || podList.isLoading}
          columns={stateColumns}
          {...{ items, link }}
        />
      )}
    </Card>
  )
}

export function Workloads() {
  const namespace = useLive(chosenNamespace)
  const [filter, setFilter] = useState('')
  const { workloads, podList, isLoading, error } = useWorkloads(namespace)
  const usage = useUsage(pods, { namespace })
  const items = useMemo(() => workloads.map((workload) => summed(workload, usage)), [workloads, usage])
  const fits = matcher(filter)
  return (
    <>
      <Heading title={texts.views.workloads}>
        <Search label={common.filter} value={filter} set={setFilter} />
      </Heading>
      <Failure error={error} />
      <Card>
        <Table label={texts.views.workloads} {...{ items, columns, link, filter, isLoading }} />
      </Card>
      <small>{texts.workloads.legend}</small>
      <Placement pods={podList.rows.filter(({ key, cells }) => fits(`${key} ${cells.Node}`))} />
    </>
  )
}
