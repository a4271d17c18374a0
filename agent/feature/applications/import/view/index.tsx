import {
  Badge,
  Card,
  Empty,
  Failure,
  type FeatureView,
  Heading,
  hasAny,
  kindAt,
  useCollection,
} from '../../../operations/dashboard/browser/view-api.ts'
import { type ImportSummary, recordKey, recordNamespace, summariesOf } from '../shared/summary.ts'

const configMapKind = kindAt('v1', 'configmaps', 'ConfigMap', { isNamespaced: true })

function Progress({ id, source, state, waitingFor, ...counts }: ImportSummary) {
  const { objectCount, pendingCount, volumeCount, pendingVolumeCount } = counts
  return (
    <Card title={`Import ${id} from Kubernetes ${source}`}>
      <p>
        <Badge tone={state === 'finished' ? 'good' : 'bad'}>{state}</Badge>
        {` ${objectCount - pendingCount} of ${objectCount} objects, ${volumeCount - pendingVolumeCount} of ${volumeCount} volumes`}
      </p>
      {state === 'unfinished' && (
        <>
          {waitingFor.map((name) => (
            <p key={name}>Waiting for {name}</p>
          ))}
          <p>
            Repeat <code>skein import apply</code> to see the reasons and to continue.
          </p>
        </>
      )}
    </Card>
  )
}

function Imports() {
  const { rows, error, isLoading } = useCollection(configMapKind, {
    namespace: recordNamespace,
    labelSelector: recordKey,
  })
  const summaries = summariesOf(rows.map(({ object }) => object))
  return (
    <>
      <Heading title="Imports" />
      <Failure error={error} />
      {summaries.map((summary) => (
        <Progress key={summary.id} {...summary} />
      ))}
      {summaries.length === 0 && !error && (
        <Empty isLoading={isLoading}>
          No cluster was imported. To move a k3s or kubeadm cluster in, run skein import.
        </Empty>
      )}
    </>
  )
}

export const view: FeatureView = {
  page: {
    title: 'Imports',
    icon: 'M12 3v12M7 10l5 5 5-5M4 17v4h16v-4',
    section: 'cluster',
    needs: () => ({ verb: 'list', group: '', resource: 'configmaps', namespace: recordNamespace }),
    optional: {
      purpose: 'Migrate from a k3s or kubeadm cluster. Start with skein import.',
      isInUse: () => hasAny(configMapKind, { namespace: recordNamespace, labelSelector: recordKey }),
    },
    Component: Imports,
  },
}
