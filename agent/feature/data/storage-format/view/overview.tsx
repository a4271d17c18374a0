import { sizeText } from '../../../../../api/schema/size-text.ts'
import {
  type Column,
  Failure,
  Heading,
  RefreshButton,
  Table,
  useAdmin,
} from '../../../operations/dashboard/browser/view-api.ts'
import { type NodeStorage, type StorageOverview, writtenText } from '../shared/overview.ts'

const columns: Column<NodeStorage>[] = [
  { title: 'Node', width: 24, value: ({ node }) => node },
  { title: 'State', width: 18, value: ({ state }) => state },
  {
    title: 'Log',
    width: 14,
    value: ({ logBytes = 0 }) => logBytes,
    show: ({ logBytes }) => sizeText(logBytes),
    isMinor: true,
  },
  {
    title: 'View',
    width: 14,
    value: ({ viewBytes = 0 }) => viewBytes,
    show: ({ viewBytes }) => sizeText(viewBytes),
    isMinor: true,
  },
  { title: 'Written by the agent', width: 26, value: ({ writtenBytes = 0 }) => writtenBytes, show: writtenText },
]

/** The call queries every node, so it is repeated only on request. */
export function Overview() {
  const { value, error, isLoading } = useAdmin<StorageOverview>('storage-format-status')
  return (
    <>
      <Heading title="Storage format">
        <RefreshButton />
      </Heading>
      <Failure error={error} />
      <Table<NodeStorage & { key: string }>
        label="Nodes"
        items={(value?.nodes ?? []).map((each) => ({ ...each, key: each.node }))}
        columns={columns}
        isLoading={isLoading}
      />
    </>
  )
}
