import type { Node } from '../../../../../api/schema/generated/types/core-v1.ts'
import { sizeText } from '../../../../../api/schema/size-text.ts'
import {
  type Column,
  Empty,
  type FeatureView,
  type Subject,
  Table,
} from '../../../operations/dashboard/browser/view-api.ts'

interface Row {
  key: string
  name: string
  digest: string
  sizeBytes: number
}

const columns: Column<Row>[] = [
  { title: 'Image', width: 50, value: ({ name }) => name },
  { title: 'Digest', width: 22, value: ({ digest }) => digest, isMinor: true },
  {
    title: 'Size',
    width: 12,
    value: ({ sizeBytes }) => sizeBytes,
    show: ({ sizeBytes }) => sizeText(sizeBytes),
  },
]

function NodeImages({ object }: Subject) {
  const rows = ((object as Node).status?.images ?? []).map(({ names = [], sizeBytes = 0 }, index): Row => {
    const [repository = '<none>', digest = ''] = names.find((name) => name.includes('@'))?.split('@') ?? []
    const tags = names.filter((name) => !name.includes('@'))
    return { key: String(index), name: tags.join(', ') || repository, digest: digest.slice(0, 19), sizeBytes }
  })
  if (rows.length === 0) return <Empty isLoading={false}>This node has reported no images.</Empty>
  return <Table<Row> label="Images" items={rows} columns={columns} />
}

export const view: FeatureView = {
  objectTab: { title: 'Images', Component: NodeImages, appliesTo: ({ kind }) => kind.id === 'nodes' },
}
