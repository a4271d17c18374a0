import {
  Badge,
  Card,
  type Column,
  Facts,
  Failure,
  Heading,
  Notes,
  RefreshButton,
  Table,
  useAdmin,
} from '../../../operations/dashboard/browser/view-api.ts'
import { type NameReport, type ZoneReport, zoneState } from '../shared/report.ts'

type Row = NameReport & { key: string; site: string }

const tones = { published: 'good', pending: 'warn', conflict: 'bad', refused: 'bad' } as const

const columns: Column<Row>[] = [
  { title: 'Name', width: 24, value: ({ name }) => name },
  { title: 'Site', width: 13, value: ({ site }) => site },
  {
    title: 'State',
    width: 17,
    value: ({ state }) => state,
    show: ({ state }) => <Badge tone={tones[state]}>{state}</Badge>,
  },
  { title: 'Object', width: 20, value: ({ resource }) => resource, isMinor: true },
  { title: 'Targets', width: 30, value: ({ targets }) => targets.join(', '), isMinor: true },
]

export function Names() {
  const { value: zones, error } = useAdmin<ZoneReport[]>('dns-list')
  const rows = zones?.flatMap(({ site, names }) =>
    names.map((one) => ({ ...one, site, key: `${site} ${one.name} ${one.resource}` })),
  )
  return (
    <>
      <Heading title="DNS names">
        <RefreshButton />
      </Heading>
      <Failure error={error} />
      {zones && (
        <Card title="Zones">
          <Facts
            facts={zones.map((one) => [`${one.zone} in ${one.site}`, `${one.server ?? 'mDNS'}: ${zoneState(one)}`])}
          />
          <p>
            To publish host names in a site's DNS, run <code>skein dns add ZONE</code> on a node.
          </p>
        </Card>
      )}
      <Card title="Names">
        <Notes lines={rows?.flatMap(({ name, site, message }) => (message ? `${name} in ${site}: ${message}` : []))} />
        <Table<Row>
          label="DNS names"
          items={rows ?? []}
          columns={columns}
          empty="No name is published."
          isLoading={!zones && !error}
        />
      </Card>
    </>
  )
}
