import { useState } from 'preact/hooks'
import type { Ingress } from '../../../../../api/schema/generated/types/networking-v1.ts'
import {
  Card,
  type Column,
  chosenNamespace,
  Failure,
  Heading,
  kindAt,
  linkToKey,
  Notes,
  RefreshButton,
  Search,
  Table,
  useAdmin,
  useCollection,
  useLive,
} from '../../../operations/dashboard/browser/view-api.ts'
import type { Overview } from '../shared/overview.ts'
import { type Rule, rulesOf } from '../shared/rules.ts'

type Row = Rule & { key: string; addresses: string }

const ingressKind = kindAt('networking.k8s.io/v1', 'ingresses', 'Ingress')

const ruleColumns: Column<Row>[] = [
  { title: 'Host and path', width: 34, value: ({ hostAndPath }) => hostAndPath },
  { title: 'Backend', width: 18, value: ({ backend }) => backend },
  { title: 'TLS Secret', width: 16, value: ({ secret }) => secret || '–', isMinor: true },
  { title: 'Ingress', width: 20, value: ({ ingress }) => ingress, isMinor: true },
  { title: 'Addresses', width: 24, value: ({ addresses }) => addresses, isMinor: true },
]

const routeColumns: Column<Overview>[] = [
  { title: 'Name', width: 26, value: ({ name }) => name },
  { title: 'Kind', width: 16, value: ({ kind }) => kind, isMinor: true },
  { title: 'Hosts', width: 36, value: ({ hosts }) => hosts.join(', ') },
  { title: 'Addresses', width: 24, value: ({ addresses }) => addresses.join(', '), isMinor: true },
]

function linkToRoute({ kind, name }: Overview): string {
  return linkToKey(
    `${kind.toLowerCase()}s.${kind === 'IngressRoute' ? 'traefik.io' : 'gateway.networking.k8s.io'}`,
    name,
  )
}

function rowsOf(ingress: Ingress): Row[] {
  const addresses = ingress.status?.loadBalancer?.ingress?.map(({ ip, hostname }) => ip ?? hostname).join(', ') ?? ''
  return rulesOf(ingress).map((rule, index) => ({ ...rule, addresses, key: `${rule.ingress} ${index}` }))
}

export function Rules() {
  const namespace = useLive(chosenNamespace)
  const [filter, setFilter] = useState('')
  const { rows, error, isLoading } = useCollection(ingressKind, { namespace })
  const served = useAdmin<Overview[]>('ingress-list', {}, { namespace, version: rows })
  const routes = served.value?.filter(({ name }) => !namespace || name.startsWith(`${namespace}/`)) ?? []
  const others = routes
    .filter(({ kind }) => kind !== 'Ingress')
    .map((route) => ({ ...route, key: `${route.kind} ${route.name}` }))
  return (
    <>
      <Heading title="Ingress rules">
        <Search label="Filter" value={filter} set={setFilter} />
        <RefreshButton />
      </Heading>
      <Failure error={error ?? served.error} />
      <Notes
        lines={routes.flatMap(({ kind, name, problems }) => problems.map((problem) => `${kind} ${name}: ${problem}`))}
      />
      <Table<Row>
        label="Ingress rules"
        items={rows.flatMap(({ object }) => rowsOf(object as Ingress))}
        columns={ruleColumns}
        empty="There is no Ingress."
        link={({ ingress }) => linkToKey(ingressKind.id, ingress)}
        {...{ filter, isLoading }}
      />
      {others.length > 0 && (
        <Card title="Gateways and routes">
          <Table<Overview & { key: string }>
            label="Gateways and routes"
            items={others}
            columns={routeColumns}
            filter={filter}
            link={linkToRoute}
          />
        </Card>
      )}
    </>
  )
}
