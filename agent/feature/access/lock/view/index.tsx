import {
  Badge,
  type Column,
  Failure,
  type FeatureView,
  Heading,
  hasAny,
  kindAt,
  linkToObject,
  Table,
  useCollection,
} from '../../../operations/dashboard/browser/view-api.ts'
import { lockAnnotation, type Unlocker, unlockersOf, unlockerText } from '../shared/summary.ts'

interface Row {
  key: string
  unlockers: Unlocker[] | undefined
}

const nodeKind = kindAt('v1', 'nodes', 'Node', { isNamespaced: false })
const stateOf = ({ unlockers }: Row) => (unlockers ? 'Encrypted' : 'Not encrypted')

const columns: Column<Row>[] = [
  { title: 'Node', width: 24, value: ({ key }) => key },
  {
    title: 'Disk',
    width: 20,
    value: stateOf,
    show: (row) => <Badge tone={row.unlockers ? 'good' : 'quiet'}>{stateOf(row)}</Badge>,
  },
  {
    title: 'Unlocks by',
    width: 50,
    isMinor: true,
    value: ({ unlockers }) => (unlockers ? [...unlockers.map(unlockerText), 'recovery key'].join(', ') : ''),
  },
]

function DiskEncryption() {
  const { rows, error, isLoading } = useCollection(nodeKind, {})
  const items = rows.map(({ object: { metadata } }) => ({
    key: metadata.name!,
    unlockers: unlockersOf(metadata.annotations),
  }))
  return (
    <>
      <Heading title="Disk encryption" />
      <Failure error={error} />
      <Table<Row>
        label="Nodes"
        items={items}
        columns={columns}
        isLoading={isLoading}
        link={({ key }) => linkToObject(nodeKind.id, { name: key })}
      />
    </>
  )
}

export const view: FeatureView = {
  page: {
    title: 'Disk encryption',
    icon: 'M5 11h14v9H5zM8 11V8a4 4 0 0 1 8 0v3',
    section: 'storage',
    needs: () => ({ verb: 'list', resource: 'nodes' }),
    optional: {
      purpose: 'Protect the data on a stolen server. Start with skein lock.',
      isInUse: () => hasAny(nodeKind, {}, lockAnnotation),
    },
    Component: DiskEncryption,
  },
}
