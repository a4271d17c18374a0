import {
  Age,
  Card,
  Empty,
  Facts,
  Failure,
  type Subject,
  useResponse,
} from '../../../operations/dashboard/browser/view-api.ts'

interface StoredRelease {
  name: string
  version: number
  info: { status: string; description?: string; last_deployed?: string }
  chart: { metadata: { name: string; version: string; appVersion?: string } }
}

/** Helm stores JSON with gzip and base64. A Secret adds another base64. */
async function readRelease({ kind, object }: Subject): Promise<StoredRelease> {
  const { release } = (object as unknown as { data: { release: string } }).data
  const bytes = Uint8Array.from(atob(kind.id === 'secrets' ? atob(release) : release), (one) => one.charCodeAt(0))
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream('gzip'))).json()
}

/** Leaves out the values and notes, which often contain passwords. */
export function Revision(subject: Subject) {
  const { value, error } = useResponse(() => readRelease(subject), [subject.object.metadata.resourceVersion])
  if (!value)
    return error ? <Failure error={{ message: 'This object holds no readable Helm release.' }} /> : <Empty isLoading />
  const { name, version, info, chart } = value
  return (
    <Card title={`${name}, revision ${version}`}>
      <Facts
        facts={[
          ['Chart', `${chart.metadata.name} ${chart.metadata.version}`],
          ['Application version', chart.metadata.appVersion],
          ['Status', info.status],
          ['Description', info.description],
          ['Age', <Age key="age" time={info.last_deployed} />],
        ]}
      />
    </Card>
  )
}
