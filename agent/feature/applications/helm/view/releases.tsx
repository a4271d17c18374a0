import {
  Age,
  Badge,
  Card,
  type Column,
  chosenNamespace,
  Empty,
  Failure,
  Heading,
  kindAt,
  linkToObject,
  Table,
  useCollection,
  useLive,
} from '../../../operations/dashboard/browser/view-api.ts'
import { type HelmChart, helmCharts, isManaged, readyConditionOf, targetNamespaceOf } from '../shared/kind.ts'

type ChartRow = HelmChart & { key: string }

interface ReleaseRow {
  key: string
  revision: number
  status: string
  time?: string
  link: string
}

const namespaced = { isNamespaced: true }
const chartKind = kindAt(`${helmCharts.group}/${helmCharts.version}`, helmCharts.resource, helmCharts.kind, namespaced)
const secretKind = kindAt('v1', 'secrets', 'Secret', namespaced)
const configMapKind = kindAt('v1', 'configmaps', 'ConfigMap', namespaced)
const tones: Record<string, 'good' | 'bad' | 'quiet'> = {
  deployed: 'good',
  failed: 'bad',
  uninstalled: 'quiet',
  unmanaged: 'quiet',
}

function statusColumn<Row>(value: (row: Row) => string): Column<Row> {
  return {
    title: 'Status',
    width: 16,
    value,
    show: (row) => <Badge tone={tones[value(row).toLowerCase()] ?? 'moving'}>{value(row)}</Badge>,
  }
}

const chartColumns: Column<ChartRow>[] = [
  { title: 'Name', width: 30, value: ({ key }) => key },
  statusColumn((chart) => readyConditionOf(chart)?.reason ?? (isManaged(chart) ? 'Waiting' : 'Unmanaged')),
  {
    title: 'Chart',
    width: 26,
    value: ({ spec = {} }) => (spec.chartContent ? 'embedded' : [spec.chart, spec.version].join(' ')),
    isMinor: true,
  },
  { title: 'Target namespace', width: 18, value: targetNamespaceOf, isMinor: true },
]

const releaseColumns: Column<ReleaseRow>[] = [
  { title: 'Name', width: 30, value: ({ key }) => key },
  statusColumn(({ status }) => status),
  { title: 'Revision', width: 26, value: ({ revision }) => revision, isMinor: true },
  {
    title: 'Updated',
    width: 18,
    value: ({ time = '' }) => time,
    show: ({ time }) => <Age time={time} />,
    isMinor: true,
  },
]

/** The latest revision of each release. Only metadata is requested, because a revision contains its whole chart. */
function useReleases(namespace: string | undefined) {
  const selection = { namespace, labelSelector: 'owner=helm,status!=superseded', asTable: true }
  const secrets = useCollection(secretKind, selection)
  const configMaps = useCollection(configMapKind, selection)
  const latest = new Map<string, ReleaseRow>()
  for (const {
    object: { kind, metadata },
  } of [...secrets.rows, ...configMaps.rows]) {
    const { name, version, status = 'unknown' } = metadata.labels ?? {}
    const [key, revision] = [`${metadata.namespace}/${name}`, Number(version)]
    const link = `${linkToObject((kind === 'Secret' ? secretKind : configMapKind).id, metadata)}/helm`
    if (revision > (latest.get(key)?.revision ?? 0))
      latest.set(key, { key, revision, status, link, time: metadata.creationTimestamp })
  }
  return { ...secrets, items: [...latest.values()] }
}

export function Releases() {
  const namespace = useLive(chosenNamespace)
  const releases = useReleases(namespace)
  const { rows, error } = useCollection(chartKind, { namespace })
  const charts = rows.map(({ key, object }) => ({ ...(object as HelmChart), key }))
  return (
    <>
      <Heading title="Helm" />
      {/* Most tenants may not list HelmCharts, and the CRD may be missing. */}
      <Failure error={releases.error ?? (error?.code === 403 || error?.code === 404 ? undefined : error)} />
      {charts.map((chart) => {
        const message = readyConditionOf(chart)?.message
        return message && <Failure key={chart.key} error={{ message: `${chart.key}: ${message}` }} />
      })}
      {!releases.error && (
        <Card title="Releases">
          {releases.items.length > 0 ? (
            <Table<ReleaseRow>
              label="Releases"
              items={releases.items}
              columns={releaseColumns}
              link={({ link }) => link}
            />
          ) : (
            <Empty isLoading={releases.isLoading}>
              There are no releases. Run skein helm install, or create a HelmChart.
            </Empty>
          )}
        </Card>
      )}
      {charts.length > 0 && (
        <Card title="HelmCharts">
          <Table<ChartRow>
            label="HelmCharts"
            items={charts}
            columns={chartColumns}
            link={({ metadata }) => linkToObject(chartKind.id, metadata)}
          />
        </Card>
      )}
    </>
  )
}
