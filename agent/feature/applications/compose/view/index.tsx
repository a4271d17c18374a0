import type { ContainerPort, Pod } from '../../../../../api/schema/generated/types/core-v1.ts'
import {
  Badge,
  Card,
  type Column,
  chosenNamespace,
  Empty,
  Failure,
  type FeatureView,
  Heading,
  hasAny,
  kindAt,
  linkToObject,
  Table,
  useCollection,
  useLive,
} from '../../../operations/dashboard/browser/view-api.ts'
import { serviceLabel } from '../shared/labels.ts'

type Row = Pod & { key: string }

const podKind = kindAt('v1', 'pods', 'Pod', { isNamespaced: true })
const serviceOf = ({ metadata }: Row): string => metadata!.labels![serviceLabel]!

function stateOf({ status }: Row): string {
  const { state, ready } = status?.containerStatuses?.[0] ?? {}
  const isReady = ready && status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True')
  if (state?.running) return isReady ? 'Running' : 'Not ready'
  return state?.waiting?.reason ?? state?.terminated?.reason ?? 'Pending'
}

/** In the short syntax of a Compose file. */
function portText({ hostIP, hostPort, containerPort, protocol = 'TCP' }: ContainerPort): string {
  const address = hostIP?.includes(':') ? `[${hostIP}]` : hostIP
  const suffix = protocol === 'TCP' ? '' : `/${protocol.toLowerCase()}`
  return [address, hostPort, containerPort].filter(Boolean).join(':') + suffix
}

const portsOf = ({ spec }: Row): string =>
  (spec!.containers[0]!.ports ?? []).flatMap((port) => (port.hostPort ? portText(port) : [])).join(', ')

const columns: Column<Row>[] = [
  { title: 'Project', width: 16, value: ({ metadata }) => metadata!.namespace! },
  {
    title: 'Service',
    width: 16,
    value: serviceOf,
    show: (row) => <a href={linkToObject(podKind.id, row.metadata!)}>{serviceOf(row)}</a>,
  },
  {
    title: 'State',
    width: 16,
    value: stateOf,
    show: (row) => (
      <Badge tone={['Running', 'Completed'].includes(stateOf(row)) ? 'good' : 'bad'}>{stateOf(row)}</Badge>
    ),
  },
  { title: 'Image', width: 24, value: ({ spec }) => spec!.containers[0]!.image!, isMinor: true },
  { title: 'Ports', width: 26, value: portsOf, isMinor: true },
  { title: 'Node', width: 14, value: ({ spec }) => spec!.nodeName ?? '', isMinor: true },
]

function Projects() {
  const { rows, error, isLoading } = useCollection(podKind, {
    namespace: useLive(chosenNamespace),
    labelSelector: serviceLabel,
  })
  const items = rows.map(({ object }) => ({ ...(object as Pod), key: object.metadata.uid! }))
  return (
    <>
      <Heading title="Compose" />
      <Failure error={error} />
      {items.length > 0 && (
        <Card>
          <Table<Row> label="Compose services" items={items} columns={columns} />
        </Card>
      )}
      {items.length === 0 && !error && (
        <Empty isLoading={isLoading}>No Compose project is running. Start one with skein up.</Empty>
      )}
    </>
  )
}

export const view: FeatureView = {
  page: {
    title: 'Compose',
    section: 'applications',
    icon: 'M4 13h7v7H4zM13 13h7v7h-7zM8.5 4h7v7h-7z',
    needs: (namespace) => ({ verb: 'list', group: '', resource: 'pods', namespace }),
    optional: {
      purpose: 'Run Docker Compose files. Start with skein up.',
      isInUse: (namespace) => hasAny(podKind, { namespace, labelSelector: serviceLabel }),
    },
    Component: Projects,
  },
}
