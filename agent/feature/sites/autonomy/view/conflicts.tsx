import { Fragment } from 'preact'
import { useState } from 'preact/hooks'
import {
  Button,
  Card,
  Confirm,
  Empty,
  Failure,
  Heading,
  momentText,
  requestApi,
  useResponse,
} from '../../../operations/dashboard/browser/view-api.ts'
import {
  type Conflict,
  conflictApiVersion,
  type ResolutionStatus,
  type Side,
  targetText,
} from '../shared/conflict-kind.ts'
import { sideBySide } from '../shared/side-by-side.ts'

const path = `/apis/${conflictApiVersion}`
const sides: Side[] = ['main', 'site']
const pageSize = 20

export function Conflicts() {
  const [loads, setLoads] = useState(0)
  const [count, setCount] = useState(pageSize)
  const { value, error } = useResponse(() => requestApi<{ items: Conflict[] }>(`${path}/conflicts`), [loads])
  const reload = () => setLoads(loads + 1)
  return (
    <>
      <Heading title="Conflicts">
        <Button act={reload}>Refresh</Button>
      </Heading>
      <Failure error={error} />
      {!error && !value?.items.length && <Empty isLoading={!value}>No change from a site is held.</Empty>}
      {value?.items.slice(0, count).map((conflict) => (
        <Versions key={conflict.metadata.name} conflict={conflict} resolved={reload} />
      ))}
      {value && value.items.length > count && <Button act={() => setCount(count + pageSize)}>Show more</Button>}
    </>
  )
}

function Versions({ conflict, resolved }: { conflict: Conflict; resolved(): void }) {
  const { metadata, spec } = conflict
  const [keep, setKeep] = useState<Side>()
  const { value, error } = useResponse(
    () => requestApi<Conflict>(`${path}/conflicts/${encodeURIComponent(metadata.name)}`),
    [conflict],
  )
  const titles = { main: 'Main (in force)', site: `Site ${spec.siteName} (held)` }
  const resolve = async () => {
    const body = { apiVersion: conflictApiVersion, kind: 'Resolution', spec: { conflict: metadata.name, keep } }
    const { status } = await requestApi<{ status: ResolutionStatus }>(`${path}/resolutions`, { body })
    resolved()
    return status.message
  }
  return (
    <Card title={targetText(spec.target)}>
      <div class="stack">
        <p>{spec.message}</p>
        <Failure error={error} />
        <div class="sides">
          {sides.map((side) => (
            <div key={side}>
              <b>{titles[side]}</b>
              <p class="muted">
                {spec[side].authors.join(', ')} {spec[side].changedAt && momentText(spec[side].changedAt)}
              </p>
            </div>
          ))}
          {sideBySide(value?.status?.lines ?? []).map((row) => (
            <Fragment key={row}>
              <pre class={row.isChange ? 'warn' : 'muted'}>{row.left.join('\n')}</pre>
              <pre class={row.isChange ? 'warn' : 'muted'}>{row.right.join('\n')}</pre>
            </Fragment>
          ))}
          {sides.map((side) => (
            <div key={side}>
              <Button act={() => setKeep(side)}>Keep {side}</Button>
            </div>
          ))}
        </div>
      </div>
      {keep && (
        <Confirm
          title={`Resolve ${targetText(spec.target)}`}
          verb="Resolve"
          act={resolve}
          close={() => setKeep(undefined)}
        >
          <p>
            {keep === 'site' ? "The site's change is applied to the whole cluster." : "The site's change is discarded."}
          </p>
        </Confirm>
      )}
    </Card>
  )
}
