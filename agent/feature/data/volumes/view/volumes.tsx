import { useEffect, useState } from 'preact/hooks'
import {
  Card,
  callAccess,
  chosenNamespace,
  clockText,
  Empty,
  Failure,
  Heading,
  linkToObject,
  Notes,
  RefreshButton,
  type RequestError,
  refresh,
  refreshes,
  requestApi,
  Search,
  type SiteScope,
  Table,
  useAllowed,
  useLive,
  useResponse,
} from '../../../operations/dashboard/browser/view-api.ts'
import { type DeletedSummary, reportGroup, type VolumeOverview, type VolumeSummary } from '../shared/summary.ts'
import { isPromotable, promoteColumn, trashActions } from './actions.tsx'
import { trashColumns, volumeColumns } from './columns.tsx'

type Row<Item> = Item & { key: string }

const refreshMs = 5000

async function requestReport(namespace: string) {
  const body = { apiVersion: `${reportGroup}/v1`, kind: 'VolumeReport', spec: { namespace } }
  const { status } = await requestApi<{ status: VolumeOverview }>(`/apis/${reportGroup}/v1/volumereports`, { body })
  return { ...status, namespace, time: new Date().toISOString() }
}

const isChanging = ({ state, copies }: VolumeSummary) =>
  state === 'creating' || state === 'moving' || copies.some(({ transfer }) => transfer)

/** A report queries nodes in other sites, so it is repeated only while there is progress to watch. */
function useReport(isShown: (volume: VolumeSummary) => boolean = () => true) {
  const namespace = useLive(chosenNamespace)
  const request = useLive(refreshes)
  const { value, error } = useResponse(() => requestReport(namespace), [namespace, request])
  useEffect(() => {
    if (!value?.summaries.filter(isShown).some(isChanging)) return undefined
    const timer = setInterval(() => {
      if (document.hidden) return
      clearInterval(timer)
      refresh()
    }, refreshMs)
    return () => clearInterval(timer)
  }, [value])
  return { report: value?.namespace === namespace ? value : undefined, error }
}

function ReportFailure({ error }: { error: Error }) {
  if ((error as RequestError).code !== 404) return <Failure error={error} />
  return <Empty>This node cannot list volumes, because its worker or its volume feature does not run.</Empty>
}

function Problems({ summaries, orphanImages, silentNodes }: VolumeOverview) {
  const lines = [
    ...(silentNodes.length > 0 ? [`no response from ${silentNodes.join(', ')}`] : []),
    ...new Set(summaries.flatMap(({ problems }) => problems)),
    ...orphanImages.map(({ name, node }) => `the volume image ${name} on ${node} is orphaned`),
  ]
  return <Notes lines={lines} />
}

function link({ name, namespace, pvc }: VolumeSummary | DeletedSummary): string {
  return pvc
    ? linkToObject('persistentvolumeclaims', { namespace, name: pvc })
    : linkToObject('persistentvolumes', { name })
}

export function Volumes() {
  const { report, error } = useReport()
  const [filter, setFilter] = useState('')
  const mayPromote = useAllowed(callAccess('create', 'volumes-promote'))
  const mayUndelete = useAllowed(callAccess('create', 'volumes-undelete'))
  const mayPurge = useAllowed(callAccess('create', 'volumes-purge'))
  const volumes = report?.summaries.map((one) => ({ ...one, key: one.name })) ?? []
  const trash = report?.deleted.map((one) => ({ ...one, key: `${one.name} ${one.nodes}` })) ?? []
  return (
    <>
      <Heading title="Volumes">
        {report && <span class="muted">As of {clockText(report.time)}</span>}
        <Search label="Filter" value={filter} set={setFilter} />
        <RefreshButton />
      </Heading>
      {error && <ReportFailure error={error} />}
      {report && <Problems {...report} />}
      <Card>
        <Table<Row<VolumeSummary>>
          label="Volumes"
          items={volumes}
          columns={mayPromote && volumes.some(isPromotable) ? [...volumeColumns, promoteColumn] : volumeColumns}
          empty="There are no volumes."
          filter={filter}
          isLoading={!report && !error}
          link={link}
        />
      </Card>
      {trash.length > 0 && (
        <Card title="Trash">
          <Table<Row<DeletedSummary>>
            label="Trash"
            items={trash}
            columns={mayUndelete || mayPurge ? [...trashColumns, trashActions] : trashColumns}
            filter={filter}
            link={link}
          />
        </Card>
      )}
    </>
  )
}

/** The volumes that have their primary or a copy in the site. */
export function SiteVolumes({ nodes }: SiteScope) {
  const isHere = ({ primary = '', copies }: VolumeSummary): boolean =>
    nodes.includes(primary) || copies.some(({ node }) => nodes.includes(node))
  const { report, error } = useReport(isHere)
  const actions = (
    <>
      {report && <span class="muted">As of {clockText(report.time)}</span>}
      <RefreshButton />
    </>
  )
  return (
    <Card title="Volumes" actions={actions}>
      {error ? (
        <ReportFailure error={error} />
      ) : (
        <Table<Row<VolumeSummary>>
          label="Volumes"
          items={report?.summaries.filter(isHere).map((one) => ({ ...one, key: one.name })) ?? []}
          columns={volumeColumns}
          empty="No volume is stored in this site."
          isLoading={!report}
          link={link}
        />
      )}
    </Card>
  )
}
