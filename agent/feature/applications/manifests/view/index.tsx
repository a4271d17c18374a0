import {
  Badge,
  type Column,
  Empty,
  Failure,
  type FeatureView,
  fieldIs,
  Heading,
  hasAny,
  kindAt,
  Table,
  useCollection,
} from '../../../operations/dashboard/browser/view-api.ts'
import { type RecordSummary, recordNamespace, recordType } from '../shared/summary.ts'

type Row = RecordSummary & { key: string }

const secretKind = kindAt('v1', 'secrets', 'Secret', { isNamespaced: true })

const columns: Column<Row>[] = [
  { title: 'File', width: 36, value: ({ file }) => file },
  {
    title: 'Objects applied',
    width: 18,
    value: ({ pendingCount }) => pendingCount,
    show: ({ objectCount, pendingCount }) => (
      <Badge tone={pendingCount > 0 ? 'bad' : 'good'}>{`${objectCount - pendingCount} of ${objectCount}`}</Badge>
    ),
  },
  { title: 'From node', width: 20, value: ({ node }) => node },
  { title: 'Changed', width: 22, value: ({ time }) => time, isMinor: true },
]

function Manifests() {
  const { rows, error, isLoading } = useCollection(secretKind, {
    namespace: recordNamespace,
    fieldSelector: fieldIs('type', recordType),
  })
  const items = rows.flatMap(({ object: { metadata } }): Row[] => {
    try {
      return [{ ...JSON.parse(metadata.annotations![recordType]!), key: metadata.name! }]
    } catch {
      // Somebody has edited the annotation. The next change of the file rewrites it.
      return []
    }
  })
  return (
    <>
      <Heading title="Manifests" />
      <Failure error={error} />
      {items.length > 0 && <Table<Row> label="Manifests" items={items} columns={columns} />}
      {items.length === 0 && !error && (
        <Empty isLoading={isLoading}>No node has applied a file from /etc/skein/manifests.</Empty>
      )}
    </>
  )
}

export const view: FeatureView = {
  page: {
    title: 'Manifests',
    icon: 'M6 3h8l4 4v14H6zM9 12h6M9 16h6',
    section: 'applications',
    needs: () => ({ verb: 'list', resource: 'secrets', namespace: recordNamespace }),
    optional: {
      purpose: 'Apply the files in /etc/skein/manifests automatically.',
      isInUse: () => hasAny(secretKind, { namespace: recordNamespace, fieldSelector: fieldIs('type', recordType) }),
    },
    Component: Manifests,
  },
}
