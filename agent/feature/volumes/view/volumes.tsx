import { useEffect, useState } from 'preact/hooks'
import {
  Button,
  Card,
  chosenNamespace,
  clockText,
  Failure,
  Heading,
  linkToObject,
  requestApi,
  Search,
  Table,
  useLive,
  useResponse,
} from '../../dashboard/browser/view-api.ts'
import { type DeletedSummary, reportGroup, type VolumeOverview, type VolumeSummary } from '../shared/summary.ts'
import { trashColumns, volumeColumns } from './columns.tsx'

type Row<Item> = Item & { key: string }

const refreshMs = 5000
const maxProblems = 10

async function requestReport(namespace: string) {
  const body = { apiVersion: `${reportGroup}/v1`, kind: 'VolumeReport', spec: { namespace } }
  const { status } = await requestApi<{ status: VolumeOverview }>(`/apis/${reportGroup}/v1/volumereports`, { body })
  return { ...status, namespace, time: new Date().toISOString() }
}

const isChanging = ({ state, copies }: VolumeSummary) =>
  state === 'creating' || state === 'moving' || copies.some(({ transfer }) => transfer)

/** A report queries nodes in other sites, so it is repeated only while there is progress to watch. */
function useReport() {
  const namespace = useLive(chosenNamespace)
  const [request, setRequest] = useState({})
  const refresh = () => setRequest({})
  const { value, error } = useResponse(() => requestReport(namespace), [namespace, request])
  useEffect(() => {
    if (!value?.summaries.some(isChanging)) return undefined
    const timer = setInterval(() => {
      if (document.hidden) return
      clearInterval(timer)
      refresh()
    }, refreshMs)
    return () => clearInterval(timer)
  }, [value])
  return { report: value?.namespace === namespace ? value : undefined, error, refresh }
}

function Problems({ summaries, orphanImages, silentNodes }: VolumeOverview) {
  const lines = [
    ...(silentNodes.length > 0 ? [`no response from ${silentNodes.join(', ')}`] : []),
    ...summaries.flatMap(({ problems }) => problems),
    ...orphanImages.map(({ name, node }) => `the volume image ${name} on ${node} is orphaned`),
  ]
  if (lines.length === 0) return null
  return (
    <div class="note warn">
      {lines.slice(0, maxProblems).map((line) => (
        <p key={line}>{line}</p>
      ))}
      {lines.length > maxProblems && <p>and {lines.length - maxProblems} more</p>}
    </div>
  )
}

function link({ name, namespace, pvc }: VolumeSummary | DeletedSummary): string {
  return pvc
    ? linkToObject('persistentvolumeclaims', { namespace, name: pvc })
    : linkToObject('persistentvolumes', { name })
}

export function Volumes() {
  const { report, error, refresh } = useReport()
  const [filter, setFilter] = useState('')
  const volumes = report?.summaries.map((one) => ({ ...one, key: one.name })) ?? []
  const trash = report?.deleted.map((one) => ({ ...one, key: `${one.name} ${one.nodes}` })) ?? []
  return (
    <>
      <Heading title="Volumes">
        {report && <span class="muted">As of {clockText(report.time)}</span>}
        <Search label="Filter" value={filter} set={setFilter} />
        <Button act={refresh}>Refresh</Button>
      </Heading>
      <Failure error={error} />
      {report && <Problems {...report} />}
      <Card>
        <Table<Row<VolumeSummary>>
          label="Volumes"
          items={volumes}
          columns={volumeColumns}
          filter={filter}
          isLoading={!report && !error}
          link={link}
        />
      </Card>
      {trash.length > 0 && (
        <Card title="Trash">
          <Table<Row<DeletedSummary>> label="Trash" items={trash} columns={trashColumns} filter={filter} link={link} />
        </Card>
      )}
    </>
  )
}
