import {
  Badge,
  type Column,
  Empty,
  Failure,
  Heading,
  stacks as kind,
  linkToObject,
  type RequestError,
  Table,
  useCollection,
} from '../../../operations/dashboard/browser/view-api.ts'
import type { SiteStack } from '../shared/stack.ts'

const tones = {
  Failed: 'bad',
  Drifted: 'warn',
  WaitingForSites: 'warn',
  Progressing: 'moving',
  Paused: 'quiet',
  Deleted: 'quiet',
  Complete: 'good',
} as const

type Item = SiteStack & { key: string }

const columns: Column<Item>[] = [
  { title: 'Name', width: 20, value: ({ key }) => key },
  {
    title: 'Status',
    width: 16,
    value: ({ status }) => status?.phase ?? '',
    show: ({ status }) => status && <Badge tone={tones[status.phase]}>{status.phase}</Badge>,
  },
  {
    title: 'Sites ready',
    width: 12,
    value: ({ status }) => (status ? `${status.readySites} of ${status.selectedSites}` : ''),
  },
  { title: 'Message', width: 42, value: ({ status }) => status?.message ?? '', isMinor: true },
]

export function Stacks() {
  const { rows, isLoading, error } = useCollection(kind, {})
  const urgencyOf = ({ status }: Item): number => Object.keys(tones).indexOf(status?.phase ?? 'Progressing')
  const items = rows
    .map(({ object }): Item => ({ ...(object as unknown as SiteStack), key: object.metadata.name! }))
    .sort((a, b) => urgencyOf(a) - urgencyOf(b))
  const isNotServed = (error as RequestError | undefined)?.code === 404
  return (
    <>
      <Heading title="Stacks" />
      <Failure error={isNotServed ? undefined : error} />
      {items.length === 0 ? (
        <Empty isLoading={isLoading}>
          There is no stack. Apply a SiteStack to install an application in each site.
        </Empty>
      ) : (
        <Table label="Stacks" {...{ items, columns }} link={({ key }) => linkToObject(kind.id, { name: key })} />
      )}
    </>
  )
}
