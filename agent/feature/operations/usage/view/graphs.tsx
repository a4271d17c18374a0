import { Empty, Failure, requestApi, useResponse } from '../../dashboard/browser/view-api.ts'
import { type Usage, usageGroup } from '../shared/series.ts'
import { Graph, type GraphSpec } from './graph.tsx'

const specs: GraphSpec[] = [
  { title: 'CPU', lines: ['cpu'], capacity: 'cpuCapacity' },
  { title: 'Memory', lines: ['memory'], capacity: 'memoryCapacity' },
  { title: 'Disk space', lines: ['disk'], capacity: 'diskCapacity' },
  { title: 'Disk writes', lines: ['written'] },
  { title: 'Traffic', lines: ['received', 'sent'] },
]

/** Loads once. An open tab does not poll, because the data may cross a metered line. */
export function Graphs({ of, name }: { of: 'node' | 'namespace'; name: string }) {
  const path = `/apis/${usageGroup}/v1/${of}usages/${encodeURIComponent(name)}`
  const { value: usage, error } = useResponse(() => requestApi<Usage>(path), [path])
  if (error) return <Failure error={error} />
  if (!usage) return <Empty isLoading />
  return (
    <>
      {usage.missingNodes > 0 && (
        <p class="note">Nodes that are unreachable or starting, and are not included: {usage.missingNodes}</p>
      )}
      {usage.times.length === 0 && <Empty>There is no usage to show for the last 24 hours.</Empty>}
      <div class="usage-graphs">
        {specs.map((spec) => usage.values[spec.lines[0]] && <Graph key={spec.title} {...spec} usage={usage} />)}
      </div>
    </>
  )
}
