import { isPodReady } from '../../model/site.ts'
import { toneOf } from '../../model/workload.ts'
import type { Row } from '../cluster/collection.ts'
import { linkToObject } from '../state/route.ts'
import { texts } from '../text/texts.ts'

const maxShown = 24

/** A pod is Running also while its containers are not ready. */
function statusOf({ cells }: Row): string {
  return cells.Status === 'Running' && !isPodReady(cells) ? 'NotReady' : (cells.Status ?? '')
}

const isWell = (pod: Row) => statusOf(pod) === 'Running'

function PodChip(pod: Row) {
  const { object } = pod
  return (
    <a key={pod.key} class={`badge ${toneOf(statusOf(pod))}`} href={linkToObject('pods', object.metadata)}>
      {object.metadata.name}
      {!isWell(pod) && ` · ${statusOf(pod)}`}
    </a>
  )
}

/** Each node with its pods, unhealthy ones first. */
export function Placement({ pods }: { pods: Row[] }) {
  const going = pods
    .filter(({ cells }) => cells.Status !== 'Completed')
    .sort((a, b) => Number(isWell(a)) - Number(isWell(b)))
  const byNode = Map.groupBy(going, ({ cells }) => cells.Node ?? '')
  return (
    <div class="placement">
      {[...byNode]
        .sort(([a], [b]) => a.localeCompare(b))
        .map(([name, own]) => (
          <section key={name} class="card">
            <h2>{name ? <a href={linkToObject('nodes', { name })}>{name}</a> : texts.workloads.unplaced}</h2>
            <div class="row">
              {own.slice(0, maxShown).map(PodChip)}
              {own.length > maxShown && <small>{texts.common.more(own.length - maxShown)}</small>}
            </div>
          </section>
        ))}
    </div>
  )
}
