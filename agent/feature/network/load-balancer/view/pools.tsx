import {
  ActionButton,
  ActionDialog,
  actionColumn,
  Card,
  type Column,
  callAdmin,
  commaList,
  Failure,
  Heading,
  kindAt,
  linkToKey,
  Notes,
  RefreshButton,
  Table,
  TextField,
  useAdmin,
  useCollection,
  useFields,
} from '../../../operations/dashboard/browser/view-api.ts'
import type { PoolsInUse } from '../shared/responses.ts'

type Pool = PoolsInUse['pools'][number]
type Address = PoolsInUse['addresses'][number]

const serviceKind = kindAt('v1', 'services', 'Service')

/** The call asks other nodes, so it is repeated only when a Service changes. */
const usePools = () => useAdmin<PoolsInUse>('pool-list', {}, { version: useCollection(serviceKind, {}).rows })

function AddPool() {
  const [{ name, addresses }, field] = useFields({ name: '', addresses: '' })
  const run = async () => {
    await callAdmin('pool-add', { name: name.trim(), addresses: commaList(addresses) })
    return `The pool ${name} was added.`
  }
  return (
    <ActionDialog title="Add an address pool" verb="Add" run={run}>
      <p>Choose unused addresses of the nodes' local network, outside the range of its DHCP server.</p>
      <TextField label="Name" {...field('name')} />
      <TextField
        label="Ranges, separated by commas"
        placeholder="192.168.1.240-192.168.1.250"
        {...field('addresses')}
      />
    </ActionDialog>
  )
}

function RemovePool({ name }: { name: string }) {
  const { value, error } = usePools()
  const used = value?.addresses.filter(({ pool }) => pool === name) ?? []
  const force = used.length > 0
  const run = () => callAdmin('pool-remove', { name, force }).then(() => `The pool ${name} was removed.`)
  return (
    <ActionDialog
      title={`Remove the pool ${name}`}
      verb="Remove"
      look="danger"
      isReady={value !== undefined}
      typedName={force ? name : undefined}
      run={run}
    >
      <Failure error={error} />
      {value && !force && <p>No Service has an address from this pool.</p>}
      <Notes
        title="These Services will lose their addresses"
        tone="bad"
        lines={used.map(({ address, services }) => `${services.join(', ')}: ${address}`)}
      />
    </ActionDialog>
  )
}

const poolColumns: Column<Pool>[] = [
  { title: 'Pool', width: 20, value: ({ name }) => name },
  { title: 'Addresses', width: 56, value: ({ addresses }) => addresses.join(', ') },
  actionColumn(14, ({ name }) => (
    <ActionButton call="pool-remove" dialog={<RemovePool name={name} />}>
      Remove
    </ActionButton>
  )),
]

const addressColumns: Column<Address>[] = [
  { title: 'Services', width: 24, value: ({ services }) => services.join(', ') },
  { title: 'Address', width: 18, value: ({ address }) => address },
  { title: 'State', width: 32, value: ({ state = 'unknown' }) => state },
  { title: 'Pool', width: 12, value: ({ pool = '–' }) => pool, isMinor: true },
  { title: 'Announced by', width: 14, value: ({ node, isRouted }) => node ?? (isRouted ? 'BGP' : '–'), isMinor: true },
]

export function Pools() {
  const { value, error, isLoading } = usePools()
  const { pools = [], addresses = [] } = value ?? {}
  return (
    <>
      <Heading title="Address pools">
        <RefreshButton />
        <ActionButton call="pool-add" look="primary" dialog={<AddPool />}>
          Add a pool
        </ActionButton>
      </Heading>
      <Failure error={error} />
      <Notes lines={pools.flatMap(({ name, fault }) => (fault ? `${name}: ${fault}` : []))} />
      <Table<Pool & { key: string }>
        label="Pools"
        items={pools.map((pool) => ({ ...pool, key: pool.name }))}
        columns={poolColumns}
        isLoading={isLoading}
        empty="There is no pool, so Services of type LoadBalancer use the nodes' addresses."
      />
      {addresses.length > 0 && (
        <Card title="Assigned addresses">
          <Table<Address & { key: string }>
            label="Assigned addresses"
            items={addresses.map((used) => ({ ...used, key: used.address }))}
            columns={addressColumns}
            link={({ services: [first = ''] }) => linkToKey(serviceKind.id, first)}
          />
        </Card>
      )}
    </>
  )
}
