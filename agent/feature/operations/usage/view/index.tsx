import { useState } from 'preact/hooks'
import {
  chosenNamespace,
  Empty,
  type FeatureView,
  Heading,
  kindAt,
  lazyComponent,
  useCollection,
  useLive,
} from '../../dashboard/browser/view-api.ts'

const Graphs = lazyComponent(async () => (await import('./graphs.tsx')).Graphs)
const nodeKind = kindAt('v1', 'nodes', 'Node', { isNamespaced: false })

function ServerUsage() {
  const { rows, isLoading } = useCollection(nodeKind, {})
  const names = rows.map(({ object }) => object.metadata.name!).sort()
  const [name = names[0], choose] = useState<string>()
  return (
    <>
      <Heading title="Usage" above="Last 24 hours">
        {name && (
          <select aria-label="Server" value={name} onChange={({ currentTarget }) => choose(currentTarget.value)}>
            {names.map((one) => (
              <option key={one}>{one}</option>
            ))}
          </select>
        )}
      </Heading>
      {name ? <Graphs key={name} of="node" name={name} /> : <Empty isLoading={isLoading}>Choose a namespace.</Empty>}
    </>
  )
}

function UsagePage() {
  const namespace = useLive(chosenNamespace)
  if (!namespace) return <ServerUsage />
  return (
    <>
      <Heading title="Usage" above={`Pods in ${namespace}, last 24 hours`} />
      <Graphs key={namespace} of="namespace" name={namespace} />
    </>
  )
}

export const view: FeatureView = {
  page: { title: 'Usage', section: 'cluster', icon: 'M4 4v16h16M7 15l4-5 3 3 5-7', Component: UsagePage },
  objectTab: {
    title: 'Usage',
    appliesTo: ({ kind }) => kind.id === 'nodes' || kind.id === 'namespaces',
    Component: ({ kind, object }) => (
      <Graphs of={kind.id === 'nodes' ? 'node' : 'namespace'} name={object.metadata.name!} />
    ),
  },
}
